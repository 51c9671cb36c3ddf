/** The trace that a request belongs to: https://www.w3.org/TR/trace-context/#traceparent-header */
export interface TraceContext {
  /** 32 hexadecimal digits. */
  readonly trace: string;
  /** The span of the caller: 16 hexadecimal digits. */
  readonly parent: string;
  /** Whether the caller records this trace. */
  readonly isSampled: boolean;
}

/** Version, trace, parent, flags. Later versions than 00 may append fields. */
const TRACEPARENT = /^(?!ff)([\da-f]{2})-(?!0{32})([\da-f]{32})-(?!0{16})([\da-f]{16})-([\da-f]{2})(-.*)?$/;

/** Returns undefined if the header is absent or invalid, in which case a new trace begins. */
export function parseTraceparent(header: string | readonly string[] | undefined): TraceContext | undefined {
  if (typeof header !== 'string') return undefined;
  const [, version, trace, parent, flags = '', more] = TRACEPARENT.exec(header) ?? [];
  if (trace === undefined || parent === undefined || (version === '00' && more !== undefined)) return undefined;
  return { trace, parent, isSampled: (Number.parseInt(flags, 16) & 1) === 1 };
}
