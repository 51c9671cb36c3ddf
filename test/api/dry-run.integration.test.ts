import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ErrorBody } from '../../src/api/schema.ts';
import type { Cluster } from '../../src/features/cluster/members/cluster.ts';
import { startSite } from '../support/site.ts';
import { documentOf } from './document.ts';

type Method = 'get' | 'post' | 'put' | 'patch' | 'delete';

/** These change nothing, and accept any parameter, because monitors add their own. */
const PROBES = ['/metrics', '/api/v1/health', '/api/v1/openapi.json', '/livez', '/readyz', '/healthz'];

describe('dry_run', () => {
  it('each API operation but the probes documents or refuses dry_run in the query, and each change also in the body', async () => {
    const { api, handler } = await startSite({ cluster: {} as Cluster }); // for its routes, whose handlers are never reached
    const { paths } = await documentOf(handler);
    const ignoring: string[] = [];
    let tried = 0;
    for (const [template, methods] of Object.entries(paths)) {
      const path = template
        .replace('{ip}', '172.16.0.9')
        .replace('{job}', 'ip_conflicts')
        .replaceAll(/\{\w+\}/g, '1');
      for (const [method, { parameters, requestBody }] of Object.entries(methods)) {
        const schema = requestBody?.content['application/json']?.schema as { properties?: object } | undefined;
        const places = {
          query: parameters.some(({ name }) => name === 'dry_run')
            ? undefined
            : () => api[method as Method](`${path}?dry_run=true`),
          body:
            method === 'get' || 'dry_run' in (schema?.properties ?? {})
              ? undefined
              : () => api[method as Method](path).send({ dry_run: true }),
        };
        for (const [place, send] of Object.entries(places)) {
          if (!send) continue;
          tried++;
          // Only the head, because a stream that ignores the parameter never ends.
          const response = await send().parse((stream, done) => {
            const chunks: Buffer[] = [];
            if (stream.statusCode !== 400) return done(null, {});
            stream.on('data', (chunk: Buffer) => chunks.push(chunk));
            stream.on('end', () => done(null, JSON.parse(Buffer.concat(chunks).toString())));
          });
          const { details } = response.body as Partial<ErrorBody>;
          // The hook's routes take text, so they refuse any JSON.
          const isRefusedWhole = place === 'body' && requestBody && !schema && [400, 415].includes(response.status);
          if (details?.field !== 'dry_run' && !isRefusedWhole) ignoring.push(`${method} ${template} (${place})`);
        }
      }
    }
    assert.deepEqual(ignoring.sort(), PROBES.map((path) => `get ${path} (query)`).sort());
    assert.ok(tried > 200, `only ${tried} requests were tried`);
  });
});
