import { randomBytes } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { parseTraceparent } from '../trace-context.ts';

/** What is used of an exporter of OpenTelemetry. */
export interface SpanExporter {
  export(spans: object[], done: (result: { readonly code: number; readonly error?: Error }) => void): void;
  shutdown(): Promise<void>;
}

interface SpansOptions {
  readonly exporter: SpanExporter;
  readonly version: string;
  readonly node: string;
  readonly log: { warn(facts: object, message: string): void };
}

/** The kinds of spans: of a request that is received, and of one that is sent. */
const [SERVER, CLIENT] = [1, 2] as const;
const [UNSET, ERROR] = [0, 2] as const;
const EXPORT_MS = 1000;
/** Spans that wait for the collector. While it does not respond, further ones are dropped. */
const MAX_SPANS = 4096;

/** Sends a span for each request to a collector: of every trace that its caller records, and of requests without a trace. */
export class Spans {
  readonly #options: SpansOptions;
  readonly #resource: object;
  readonly #scope: object;
  #waiting: object[] = [];
  #isFailing = false;
  readonly #timer: NodeJS.Timeout;

  constructor(options: SpansOptions) {
    const { version, node } = options;
    this.#options = options;
    const attributes = { 'service.name': 'ippool', 'service.version': version, 'service.instance.id': node };
    this.#resource = { attributes };
    this.#scope = { name: 'ippool', version };
    this.#timer = setInterval(() => void this.#export(), EXPORT_MS).unref();
  }

  /** @param began see `performance.now` */
  add(request: IncomingMessage, id: string, route: string, status: number, began: number): void {
    const caller = parseTraceparent(request.headers.traceparent);
    if (caller?.isSampled === false) return;
    const attributes = {
      'http.request.method': request.method ?? '',
      'http.route': route.split(' ')[1] ?? route,
      'http.response.status_code': status,
      'ippool.request_id': id,
    };
    this.#add(
      { name: route, kind: SERVER, status: { code: status >= 500 ? ERROR : UNSET }, attributes },
      began,
      caller,
    );
  }

  /** Adds a request to a provider, as a trace of its own. @param outcome `ok`, or why it has failed */
  addCall(provider: string, operation: string, outcome: string, began: number): void {
    const isOk = outcome === 'ok';
    const attributes = {
      'ippool.provider': provider,
      'rpc.method': operation,
      ...(!isOk && { 'error.type': outcome }),
    };
    this.#add({ name: operation, kind: CLIENT, status: { code: isOk ? UNSET : ERROR }, attributes }, began);
  }

  /** Sends what is left. */
  async close(): Promise<void> {
    clearInterval(this.#timer);
    await this.#export();
    await this.#options.exporter.shutdown().catch(() => undefined);
  }

  #add(span: object, began: number, caller?: { readonly trace: string; readonly parent: string }): void {
    if (this.#waiting.length >= MAX_SPANS) return;
    const traceId = caller?.trace ?? randomBytes(16).toString('hex');
    const context = { traceId, spanId: randomBytes(8).toString('hex'), traceFlags: 1 };
    this.#waiting.push({
      ...span,
      spanContext: () => context,
      ...(caller && { parentSpanContext: { traceId, spanId: caller.parent, traceFlags: 1, isRemote: true } }),
      ...{ startTime: timeOf(began), endTime: timeOf(performance.now()), ended: true },
      ...{ links: [], events: [], droppedAttributesCount: 0, droppedEventsCount: 0, droppedLinksCount: 0 },
      ...{ resource: this.#resource, instrumentationScope: this.#scope },
    });
  }

  async #export(): Promise<void> {
    const spans = this.#waiting;
    if (spans.length === 0) return;
    this.#waiting = [];
    const { exporter, log } = this.#options;
    const { code, error } = await new Promise<Parameters<Parameters<SpanExporter['export']>[1]>[0]>((resolve) =>
      exporter.export(spans, resolve),
    );
    const isFailing = code !== 0;
    if (isFailing && !this.#isFailing) log.warn({ err: error }, 'the collector of traces does not accept them');
    this.#isFailing = isFailing;
  }
}

/** Seconds and nanoseconds since 1970. */
function timeOf(elapsed: number): [number, number] {
  const ms = performance.timeOrigin + elapsed;
  return [Math.floor(ms / 1000), Math.floor((ms % 1000) * 1e6)];
}
