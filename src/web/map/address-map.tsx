/*
 * The address map draws a part of a network as a grid of cells, each for one address or a block of addresses. The service sends a
 * `NetworkMap` with one character, called a mark, for each cell. `MapPart` (`part.ts`) converts between cells and addresses, `grid.ts` lays
 * the cells out in rows or along a Hilbert curve, and `draw.ts` copies each mark's image (`tiles.ts`) to a canvas. This file handles
 * selection and zoom.
 */

import type { ComponentChildren } from 'preact';
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { NetworkMap } from '../../client/client.ts';
import { Axes, CellNumbers, ROW_LABEL_WIDTH } from './axes.tsx';
import { drawCells } from './draw.ts';
import { Legend } from './legend.tsx';
import { Outline } from './outline.tsx';
import { MapPart } from './part.ts';
import { type Tiles, tilesFor } from './tiles.ts';
import { useScheme, useWidth } from './surroundings.ts';

/** The maximum width of a square map, in pixels. */
const WIDEST = 640;
/** Below this width, in pixels, a row has half as many cells, so that their numbers still fit. */
const NARROW = 544;
/** The scroll distance that zooms in or out by one step. */
const WHEEL_STEP = 100;

/** The selected cells, given by an address in the cell where the selection began and in the cell where it ends. */
interface Selection {
  readonly from: bigint;
  readonly to: bigint;
}

interface MapProps {
  readonly map: NetworkMap;
  /** The control beside the title that selects what the colors stand for. */
  readonly choice: ComponentChildren;
  /** Called to show another part of the network, given as a CIDR. */
  readonly onMove: (prefix: string) => void;
  /** Called with the selected range of addresses, or with an empty string if only one cell is selected. */
  readonly onRange: (addresses: string) => void;
  /** Renders a description of the given addresses. @param isExact whether they are a single address */
  readonly describe: (addresses: string, isExact: boolean) => ComponentChildren;
  /** Renders the buttons for the selected addresses, which are given as an address, a CIDR, or a range. */
  readonly actions: (addresses: string, count: bigint) => ComponentChildren;
}

/**
 * Shows a network as a grid of cells. The user selects cells with the mouse, or with the arrow keys and Shift, and zooms with the wheel, or
 * with + and -.
 */
export function AddressMap({ map, choice, onMove, onRange, describe, actions }: MapProps) {
  const frame = useRef<HTMLDivElement>(null);
  const room = useWidth(frame);
  const inRow = room < NARROW ? 16 : 32;
  const part = useMemo(() => new MapPart(map, inRow), [map, inRow]);
  const [start] = useState<Selection>({ from: part.addressOf(0), to: part.addressOf(0) });
  const [selection, select] = useState(start);
  const [hovered, hover] = useState<number>();

  const width = Math.min(room - (part.hasRowLabels ? ROW_LABEL_WIDTH : 0), part.isCurve ? WIDEST : Infinity);
  const { columns, rows, placeOf, indexAt } = part.grid;
  const side = Math.floor(width / Math.max(columns, inRow));
  const from = part.indexOf(selection.from);
  const to = part.indexOf(selection.to);
  const first = Math.min(from, to);
  const last = Math.max(from, to);
  const { cells, tiles } = usePicture(part, side);
  const numbers = useMemo(() => <CellNumbers part={part} side={side} />, [part, side]);

  const range = first === last ? '' : part.textOf(first, last);
  useEffect(() => {
    onRange(range);
    return () => onRange('');
  }, [range]);

  const indexOf = ({ offsetX, offsetY }: MouseEvent): number | undefined => {
    const x = Math.floor(offsetX / side);
    const y = Math.floor(offsetY / side);
    return x < 0 || y < 0 || x >= columns ? undefined : indexAt[y * columns + x];
  };
  const selectTo = (index: number, isMore: boolean) => {
    const to = part.addressOf(index);
    hover(undefined);
    select(({ from }) => ({ from: isMore ? from : to, to }));
  };

  const move = (prefix: string | undefined) => prefix !== undefined && onMove(prefix);
  const scrolled = useRef(0);
  const wheel = (event: WheelEvent) => {
    const next = event.deltaY < 0 ? part.closer(indexOf(event) ?? to) : part.farther();
    if (next === undefined) return; // no further zoom is possible, so let the page scroll
    event.preventDefault();
    scrolled.current += event.deltaY;
    if (Math.abs(scrolled.current) < WHEEL_STEP) return;
    scrolled.current = 0;
    move(next);
  };

  const press = (event: KeyboardEvent) => {
    const place = placeOf[to] ?? 0;
    const steps: Readonly<Record<string, number>> = {
      ArrowLeft: -1,
      ArrowRight: 1,
      ArrowUp: -columns,
      ArrowDown: columns,
    };
    const step = steps[event.key];
    if (step !== undefined) selectTo(indexAt[place + step] ?? to, event.shiftKey);
    else if (event.key === '+' || event.key === 'Enter') move(part.closer(to));
    else if (event.key === '-') move(part.farther());
    else return;
    event.preventDefault();
  };

  const shown = hovered === undefined ? { first, last } : { first: hovered, last: hovered };
  const text = part.textOf(shown.first, shown.last);
  const canZoom = (part.closer(to) ?? part.farther()) !== undefined;
  return (
    <div ref={frame}>
      <div class="map-title">
        <h2>
          <span class="address">{map.prefix}</span>
        </h2>
        <button
          type="button"
          class="zoom"
          aria-label="Look closer"
          hidden={!canZoom}
          disabled={part.closer(to) === undefined}
          onClick={() => move(part.closer(to))}
        >
          +
        </button>
        <button
          type="button"
          class="zoom"
          aria-label="Look from farther away"
          hidden={!canZoom}
          disabled={part.farther() === undefined}
          onClick={() => move(part.farther())}
        >
          −
        </button>
        {choice}
      </div>
      <div class="map-tools">
        <p id="selected" class="map-about" role="status">
          <span class="address">{text}</span>
          <br />
          {hovered === undefined && selection === start ? (
            <span class="hint">Point at a cell to see who has it</span>
          ) : (
            describe(text, part.isExact && shown.first === shown.last)
          )}
        </p>
        <span class="map-actions">{actions(part.textOf(first, last), part.sizeOf(first, last))}</span>
      </div>
      {width > 0 && (
        <Axes part={part} side={side}>
          <div
            class="map"
            style={{ width: `${columns * side}px`, height: `${rows * side}px` }}
            data-side={side}
            role="application"
            aria-label="Addresses: select with the arrow keys, several with Shift, and look closer with +"
            aria-describedby="selected"
            tabIndex={0}
            onKeyDown={press}
            onWheel={wheel}
            onPointerDown={(event) => {
              const index = indexOf(event);
              if (index !== undefined) selectTo(index, event.shiftKey);
            }}
            onPointerMove={(event) => {
              const index = indexOf(event);
              if (event.buttons === 0) hover(index);
              else if (index !== undefined) selectTo(index, true);
            }}
            onPointerLeave={() => hover(undefined)}
            onDblClick={(event) => move(part.closer(indexOf(event) ?? to))}
          >
            <canvas ref={cells} />
            {numbers}
            <Outline grid={part.grid} side={side} first={first} last={last} />
          </div>
        </Axes>
      )}
      {tiles && <Legend map={map} tiles={tiles} />}
    </div>
  );
}

/** Draws the cells when they change. */
function usePicture(part: MapPart, side: number) {
  const cells = useRef<HTMLCanvasElement>(null);
  const scheme = useScheme();
  const [tiles, setTiles] = useState<Tiles>();
  const scale = devicePixelRatio;
  useLayoutEffect(() => {
    if (cells.current) setTiles(() => tilesFor(cells.current as HTMLCanvasElement, Math.round(side * scale), scale));
  }, [side, scheme, scale]); // `side` changes when the canvas appears, so the effect runs then
  useLayoutEffect(() => {
    if (cells.current && tiles) drawCells(cells.current, part, tiles);
  }, [part, tiles]);
  return { cells, tiles };
}
