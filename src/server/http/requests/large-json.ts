import * as bourne from '@hapi/bourne';
import { MAX_CONTAINERS, MAX_LEVELS, MAX_NAMES } from '../../../api/values/limits.ts';
import type { Steps } from '../../../base/collections/steps.ts';
import { PoolError } from '../../../base/errors.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import { requireUtf8 } from './json.ts';

// JSON.parse cannot be interrupted, and needs a third of a second for 8 MiB of small objects. So a first pass, which also enforces
// the limits, divides the text at commas, and JSON.parse gets one piece at a time. JSON.parse checks the syntax within each piece.
//
//     {"provider":"a","listings":[ {…},{…},{…},{…} , {…},{…},{…} ]}
//      └── piece ───┘ └───────── piece with an inner container ──┘
//                                 └──── piece ────┘ └── piece ──┘

/** Bytes after which a piece ends at the next comma. */
const PIECE = 16 * 1024;
/** How many bytes are scanned in one unit of {@link Steps}. */
const SCANNED = 32;
/** How many bytes are parsed in one such unit. */
const PARSED = 8;
const BYTE_ORDER_MARK = '\ufeff';
const QUOTE = 0x22;
const COMMA = 0x2c;
const BACKSLASH = 0x5c;
const OPEN_LIST = 0x5b;
const CLOSE_LIST = 0x5d;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;

/** Adjacent entries of a list or an object, without the commas around them. */
interface Piece {
  readonly from: number;
  readonly to: number;
  /** Set if the piece is a single entry whose value is itself divided into pieces. */
  readonly inner?: Container;
}

/** A list or an object. Its fields other than `pieces` are the state of the first pass. */
class Container {
  readonly from: number;
  readonly isObject: boolean;
  /** The offset after the closing bracket. */
  to = 0;
  /** Undefined if the container is small enough to lie within one piece of its parent. */
  pieces: Piece[] | undefined;
  /** The value of the current entry, if that value is divided into pieces. */
  inner: Container | undefined;
  #pieceStart: number;
  #entryStart: number;

  /** @param from the offset of the opening bracket */
  constructor(from: number, isObject: boolean) {
    this.from = from;
    this.isObject = isObject;
    this.#pieceStart = this.#entryStart = from + 1;
  }

  /** @param at the offset of a comma, or of the closing bracket if `isLast` */
  endEntry(at: number, isLast: boolean): void {
    const { inner } = this;
    if (inner && this.#pieceStart < this.#entryStart) this.#add({ from: this.#pieceStart, to: this.#entryStart - 1 });
    if (inner) this.#add({ from: this.#entryStart, to: at, inner });
    else if (at - this.#pieceStart >= PIECE || (isLast && this.pieces)) this.#add({ from: this.#pieceStart, to: at });
    this.inner = undefined;
    this.#entryStart = at + 1;
  }

  #add(piece: Piece): void {
    (this.pieces ??= []).push(piece);
    this.#pieceStart = piece.to + 1;
  }
}

/**
 * Parses a JSON body with the same result as koa-bodyparser, but serves other requests meanwhile. An empty body becomes an empty object.
 *
 * @throws SyntaxError, PoolError `invalid_json`
 */
export async function parsedBody(bytes: Buffer): Promise<object> {
  requireUtf8(bytes);
  const json = bytes.toString('utf8', 0, 3) === BYTE_ORDER_MARK ? bytes.subarray(3) : bytes;
  return json.length === 0 ? {} : new TimeSlicer().run(parseStepwise(json));
}

/** Parses an object or a list in valid UTF-8, and refuses the name `__proto__`. @throws SyntaxError; PoolError `invalid_json` beyond a limit */
export function* parseStepwise(bytes: Buffer): Steps<object> {
  const values = (yield* parse(bytes, yield* divide(bytes))) as unknown[];
  const [value] = values;
  if (values.length !== 1 || typeof value !== 'object' || value === null) {
    throw new SyntaxError('neither an object nor a list');
  }
  return value;
}

/** Runs the first pass. Returns an artificial list whose content is the whole text. */
function* divide(bytes: Buffer): Steps<Container> {
  const divider = new Divider(bytes);
  while (divider.advance(PIECE)) yield PIECE / SCANNED;
  return divider.end();
}

/** The first pass, which divides the text into pieces. */
class Divider {
  readonly #bytes: Buffer;
  readonly #outer: Container[] = [];
  #current = new Container(-1, false);
  #containers = 0;
  #at = 0;
  #isInString = false;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  /** @returns whether there are more bytes */
  advance(count: number): boolean {
    const bytes = this.#bytes;
    const end = Math.min(bytes.length, this.#at + count);
    let at = this.#at;
    let isInString = this.#isInString;
    for (; at < end; at++) {
      const byte = bytes[at];
      if (byte === QUOTE) isInString = !isInString;
      else if (isInString) at += byte === BACKSLASH ? 1 : 0;
      else if (byte === COMMA) this.#current.endEntry(at, false);
      else if (byte === OPEN_LIST || byte === OPEN_OBJECT) this.#open(at, byte === OPEN_OBJECT);
      else if (byte === CLOSE_LIST || byte === CLOSE_OBJECT) this.#close(at, byte === CLOSE_OBJECT);
    }
    this.#at = at;
    this.#isInString = isInString;
    return at < bytes.length;
  }

  end(): Container {
    if (this.#outer.length > 0) throw new SyntaxError('a bracket is not closed');
    const root = this.#current;
    root.pieces ??= [];
    root.endEntry(this.#bytes.length, true);
    return root;
  }

  #open(at: number, isObject: boolean): void {
    this.#outer.push(this.#current);
    if (this.#outer.length > MAX_LEVELS) {
      throw invalid(`The body is nested more than ${MAX_LEVELS} levels deep`);
    }
    if (++this.#containers > MAX_CONTAINERS) {
      throw invalid(`The body has more than ${MAX_CONTAINERS} objects and lists: split it into several requests`);
    }
    this.#current = new Container(at, isObject);
  }

  #close(at: number, isObject: boolean): void {
    const closed = this.#current;
    const outer = this.#outer.pop();
    if (!outer || closed.isObject !== isObject) throw new SyntaxError('a bracket closes nothing');
    closed.endEntry(at, true);
    closed.to = at + 1;
    // A second large container in the same entry stays in the text around the first, where JSON.parse reports a syntax error.
    if (closed.pieces) outer.inner ??= closed;
    this.#current = outer;
  }
}

/** The second pass, which parses the pieces one at a time and assembles the value. */
function* parse(bytes: Buffer, container: Container): Steps<object> {
  const { isObject, pieces = [] } = container;
  const list: unknown[] = [];
  const object: Record<string, unknown> = {};
  let names = 0;

  for (const { from, to, inner } of pieces) {
    // An empty list stands in for an inner container, which is parsed separately below.
    const content = inner
      ? `${bytes.toString('utf8', from, inner.from)}[]${bytes.toString('utf8', inner.to, to)}`
      : bytes.toString('utf8', from, to);
    if (pieces.length > 1 && content.trim() === '') throw new SyntaxError('a comma is next to no entry');

    const text = isObject ? `{${content}}` : `[${content}]`;
    const entries = bourne.parse(text) as Record<string, unknown>;
    yield Math.ceil(text.length / PARSED);

    const value = inner && (yield* parse(bytes, inner));
    if (Array.isArray(entries)) {
      for (const entry of entries) list.push(value ?? entry);
    } else {
      for (const name in entries) {
        if (++names > MAX_NAMES) refuseName();
        object[name] = value ?? entries[name];
      }
    }
  }

  return isObject ? object : list;
}

/** Growing or listing an object with 600,000 keys takes half a second, and cannot be interrupted. */
function refuseName(): never {
  throw invalid(`An object in the body has more than ${MAX_NAMES} names: remove those that the API does not know`);
}

function invalid(text: string): PoolError {
  return new PoolError('invalid_json', text, { field: 'body' });
}
