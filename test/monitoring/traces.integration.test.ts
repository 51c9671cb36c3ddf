import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { copyProgram } from '../install/copy-program.ts';
import { startServer } from '../support/server.ts';

const TRACE = '4bf92f3577b34da6a3ce929d0e0e4736';
const PARENT = '00f067aa0ba902b7';

/** https://opentelemetry.io/docs/specs/otlp/ as far as it is read here. */
interface Spans {
  readonly resourceSpans: readonly {
    readonly resource: { readonly attributes: readonly Attribute[] };
    readonly scopeSpans: readonly { readonly spans: readonly Span[] }[];
  }[];
}
interface Span {
  readonly traceId: string;
  readonly parentSpanId?: string;
  readonly name: string;
  readonly kind: number;
  readonly startTimeUnixNano: string;
  readonly endTimeUnixNano: string;
  readonly attributes: readonly Attribute[];
}
interface Attribute {
  readonly key: string;
  readonly value: Readonly<Record<string, unknown>>;
}

/** A collector that keeps what it receives. */
async function startCollector() {
  const received: Spans[] = [];
  const server = createServer((request, response) => {
    const parts: Buffer[] = [];
    request.on('data', (part: Buffer) => parts.push(part));
    request.on('end', () => {
      assert.equal(request.url, '/v1/traces');
      received.push(JSON.parse(Buffer.concat(parts).toString()) as Spans);
      response.setHeader('Content-Type', 'application/json').end('{}');
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  return { received, url: `http://127.0.0.1:${port}`, close: () => server.close() };
}

describe('--otlp', () => {
  it('with OpenTelemetry export on, the server sends a span for each request whose traceparent header is marked as sampled', async (context) => {
    const collector = await startCollector();
    context.after(() => collector.close());
    const began = Date.now();
    const server = await startServer({ args: ['--memory'], env: { OTEL_EXPORTER_OTLP_ENDPOINT: collector.url } });
    const ask = (path: string, flags: string) =>
      fetch(server.url + path, { headers: { traceparent: `00-${TRACE}-${PARENT}-${flags}` } });
    await ask('/api/v1/ip/vm-1', '01');
    await ask('/api/v1/networks/default', '01');
    await ask('/api/v1/networks', '00');
    await server.stop();
    const resources = collector.received.flatMap(({ resourceSpans }) => resourceSpans);
    const service = resources[0]?.resource.attributes.find(({ key }) => key === 'service.name');
    assert.deepEqual(service?.value, { stringValue: 'ippool' });
    const spans = resources.flatMap(({ scopeSpans }) => scopeSpans.flatMap((scope) => scope.spans));
    assert.deepEqual(
      spans.map(({ name, traceId, parentSpanId, kind }) => [name, traceId, parentSpanId, kind]),
      [
        ['GET /api/v1/ip/{vm_id}', TRACE, PARENT, 2],
        ['GET /api/v1/networks/{network}', TRACE, PARENT, 2],
      ],
    );
    for (const { startTimeUnixNano, endTimeUnixNano } of spans) {
      const [start, end] = [startTimeUnixNano, endTimeUnixNano].map((text) => Number(BigInt(text) / 1_000_000n));
      assert.ok(
        start !== undefined && end !== undefined && start >= began - 1000 && end >= start && end <= Date.now() + 1000,
      );
    }
  });

  it('a server started with --otlp sends an OpenTelemetry span for each call that it makes to a cloud provider', async (context) => {
    const collector = await startCollector();
    context.after(() => collector.close());
    const server = await startServer({ args: ['--memory', '--otlp', collector.url] });
    const { providers } = new Client({ server: server.url });
    await providers.set({ name: 'lab', type: 'fake', interval_seconds: 0 });
    await providers.test('lab');
    await server.stop();
    const scopes = collector.received.flatMap(({ resourceSpans }) => resourceSpans.flatMap((each) => each.scopeSpans));
    const calls = scopes.flatMap(({ spans }) => spans).filter(({ kind }) => kind === 3);
    assert.deepEqual(
      calls.map(({ name, attributes }) => [name, attributes[0]]),
      [['GetCaller', { key: 'ippool.provider', value: { stringValue: 'lab' } }]],
    );
  });

  it('without the OpenTelemetry exporter, --otlp stops the server and an inherited variable only warns; both name the npm package', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-alone-'));
    try {
      const command = [process.execPath, copyProgram(folder)];
      const started = startServer({ args: ['--memory', '--otlp', 'http://127.0.0.1:1'], command });
      await assert.rejects(started, /exited with 2: .*npm install @opentelemetry\/exporter-trace-otlp-http/s);

      const env = { OTEL_EXPORTER_OTLP_ENDPOINT: 'http://127.0.0.1:1' };
      const server = await startServer({ args: ['--memory'], command, env });
      await server.stop();
      assert.match(server.stdout(), /OTEL_EXPORTER_OTLP_ENDPOINT is ignored.*npm install @opentelemetry/);
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  });
});
