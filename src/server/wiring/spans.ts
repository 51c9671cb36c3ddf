import type { IncomingMessage } from 'node:http';
import { ROOT_CONTEXT, SpanKind, SpanStatusCode, trace, TraceFlags, type Tracer } from '@opentelemetry/api';
import { resourceFromAttributes } from '@opentelemetry/resources';
import { AlwaysOnSampler, TracerProvider, BatchSpanProcessor, type SpanExporter } from '@opentelemetry/sdk-trace';
import type { RequestTracer } from '../http/metrics/requests.ts';
import { parseTraceparent } from '../http/trace-context.ts';

interface SpansOptions {
  readonly exporter: SpanExporter;
  readonly version: string;
  readonly node: string;
  readonly log: { warn(facts: object, message: string): void };
}

const EXPORT_INTERVAL_MS = 1000;
/** The maximum number of spans queued for the collector. While it does not respond, further spans are dropped. */
const MAX_QUEUED_SPANS = 4096;

/** Sends OpenTelemetry spans to a collector: one for each request unless its caller samples it out, and for each provider call. */
export class SpanTracer implements RequestTracer {
  readonly #provider: TracerProvider;
  readonly #tracer: Tracer;

  constructor({ exporter, version, node, log }: SpansOptions) {
    const attributes = { 'service.name': 'ippool', 'service.version': version, 'service.instance.id': node };
    const batching = { scheduledDelayMillis: EXPORT_INTERVAL_MS, maxQueueSize: MAX_QUEUED_SPANS };
    this.#provider = new TracerProvider({
      resource: resourceFromAttributes(attributes),
      sampler: new AlwaysOnSampler(),
      spanProcessors: [new BatchSpanProcessor({ exporter: withFailureLog(exporter, log), ...batching })],
    });
    this.#tracer = this.#provider.getTracer('ippool', version);
  }

  add(request: IncomingMessage, id: string, route: string, status: number, began: number): void {
    const caller = parseTraceparent(request.headers.traceparent);
    if (caller?.isSampled === false) return;
    const attributes = {
      'http.request.method': request.method ?? '',
      'http.route': route.split(' ')[1] ?? route,
      'http.response.status_code': status,
      'ippool.request_id': id,
    };
    const parent = caller && {
      traceId: caller.trace,
      spanId: caller.parent,
      traceFlags: TraceFlags.SAMPLED,
      isRemote: true,
    };
    const context = parent ? trace.setSpanContext(ROOT_CONTEXT, parent) : ROOT_CONTEXT;
    const span = this.#tracer.startSpan(route, { kind: SpanKind.SERVER, attributes, startTime: began }, context);
    if (status >= 500) span.setStatus({ code: SpanStatusCode.ERROR });
    span.end(performance.now());
  }

  /** Records a request to a provider as a separate trace. @param outcome `ok`, or the kind of failure */
  addCall(provider: string, operation: string, outcome: string, began: number): void {
    const attributes = { 'ippool.provider': provider, 'rpc.method': operation };
    const span = this.#tracer.startSpan(
      operation,
      { kind: SpanKind.CLIENT, attributes, startTime: began },
      ROOT_CONTEXT,
    );
    if (outcome !== 'ok') span.setAttribute('error.type', outcome).setStatus({ code: SpanStatusCode.ERROR });
    span.end(performance.now());
  }

  /** Sends the remaining spans. A failure has been logged, and does not affect the shutdown. */
  async close(): Promise<void> {
    await this.#provider.shutdown().catch(() => undefined);
  }
}

/** Logs the first of a series of failed exports; the SDK would report them only to its global handler. */
function withFailureLog(exporter: SpanExporter, log: SpansOptions['log']): SpanExporter {
  let wasFailing = false;
  return {
    export: (spans, done) => {
      exporter.export(spans, (result) => {
        const isFailing = result.error !== undefined;
        if (isFailing && !wasFailing) log.warn({ err: result.error }, 'cannot send spans to the trace collector');
        wasFailing = isFailing;
        done(result);
      });
    },
    shutdown: () => exporter.shutdown(),
  };
}
