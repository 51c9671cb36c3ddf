import { useEffect, useRef, useState } from 'preact/hooks';
import { useScheme, useWidth } from '../map/surroundings.ts';
import { ErrorMessage } from '../parts.tsx';
import type * as Draw from './draw.ts';

interface PlotProps {
  /** A description of the chart for screen readers. */
  readonly label: string;
  /** The chart is redrawn when this value changes. */
  readonly data: unknown;
  readonly draw: (module: typeof Draw, parent: HTMLElement) => { readonly destroy: () => void };
}

/** A chart on a canvas. The chart library is loaded on first use. */
export function Plot({ label, data, draw }: PlotProps) {
  const place = useRef<HTMLDivElement>(null);
  const width = useWidth(place);
  const scheme = useScheme();
  const [error, setError] = useState<unknown>();

  useEffect(() => {
    const parent = place.current;
    if (!parent || width === 0) return undefined;
    let chart: ReturnType<typeof draw> | undefined;
    let isCurrent = true;
    import('./draw.ts').then((module) => {
      if (isCurrent) chart = draw(module, parent);
    }, setError);
    return () => {
      isCurrent = false;
      chart?.destroy();
    };
  }, [data, width, scheme]);

  return (
    <>
      <div class="chart" ref={place} role="img" aria-label={label} />
      <ErrorMessage error={error} />
    </>
  );
}
