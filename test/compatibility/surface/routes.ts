// What real requests reveal: the routes outside the OpenAPI document, and whether those inside it are served.
import { writeFileSync } from 'node:fs';
import { cniResultOf } from '../../support/cni-body.ts';
import type { OpenApi } from './api.ts';
import { withServer } from './checkout.ts';

/** A title that begins with method and path, and the rest of the request. */
export type Probe = readonly [title: string, request?: ProbeRequest];

interface ProbeRequest {
  readonly json?: object;
  readonly text?: string;
  readonly headers?: Record<string, string>;
  /** Lets later paths use the `id` in the response, or that of its first result, as `$NAME`. */
  readonly defines?: string;
}

const CLUSTER = '/ovn/v1/networks/blue/clusters/east';
const WORKLOAD = { workload_id: 'pod-1', owner: 'vm-1', requested_ips: ['10.200.0.9'] };
const SUBNETS = { subnets: ['10.200.0.0/24'], exclude_ips: ['10.200.0.2'], exclude_subnets: ['10.200.0.128/25'] };

const PROBES: readonly Probe[] = [
  ['GET /livez'],
  ['GET /readyz'],
  ['GET /healthz'],
  ['HEAD /healthz'],
  ['GET /metrics'],
  ['GET / in a browser', { headers: { Accept: 'text/html' } }],
  ['GET /no-such-route'],
  ['GET /login/session'],
];

const OVN_PROBES: readonly Probe[] = [
  [`PUT ${CLUSTER}`, { json: SUBNETS }],
  [`PUT ${CLUSTER} without subnets`, { json: {} }],
  [`POST ${CLUSTER}/allocations`, { json: WORKLOAD }],
  [`POST ${CLUSTER}/allocations again`, { json: WORKLOAD }],
  [`POST ${CLUSTER}/allocations with only an id`, { json: { workload_id: 'pod-2' } }],
  [`POST ${CLUSTER}/allocations for a used address`, { json: { workload_id: 'pod-3', requested_ips: ['10.200.0.9'] } }],
  [`POST ${CLUSTER}/allocations in exclude_ips`, { json: { workload_id: 'pod-3', requested_ips: ['10.200.0.2'] } }],
  [
    `POST ${CLUSTER}/allocations in exclude_subnets`,
    { json: { workload_id: 'pod-3', requested_ips: ['10.200.0.130'] } },
  ],
  [`GET ${CLUSTER}/allocations?limit=1`],
  [`GET ${CLUSTER}/allocations?limit=0`],
  [`GET ${CLUSTER}/allocations?continue=cG9kLTI`],
  ['GET /ovn/v1/status'],
  [`DELETE ${CLUSTER}/allocations/pod-1`],
  [`DELETE ${CLUSTER}/allocations/pod-2`],
  [`DELETE ${CLUSTER}`],
  [`GET ${CLUSTER}/allocations after the cluster has left`],
];

/** Needs a server with `--ovn` at `url`, and writes a file into the working directory. */
export async function routesOf(root: string, url: string, document: OpenApi) {
  return {
    methods: await methodsOf(url, document),
    ...(await probe(url, PROBES)),
    ...(await probeOvn(url)),
    ...(await loginRoutesOf(root, url)),
  };
}

export function probeOvn(url: string) {
  return probe(url, OVN_PROBES);
}

/** The methods that the router reports for each path. A single server has no cluster routes. */
async function methodsOf(url: string, { paths }: OpenApi) {
  const methods: Record<string, string[]> = {};
  for (const path of Object.keys(paths)) {
    const response = await fetch(`${url}${path.replaceAll(/\{\w+\}/g, 'x')}`, { method: 'OPTIONS' });
    await response.arrayBuffer();
    const allowed = response.headers.get('Allow');
    if (allowed) methods[path] = allowed.split(/,\s*/).sort();
  }
  return methods;
}

/** @param issuer a URL at which no OpenID provider is found, so that signing in ends early; test/server/oidc covers the rest */
function loginRoutesOf(root: string, issuer: string) {
  const secret = 'a-token-for-the-compatibility-test-0123456789';
  writeFileSync('admin-token', secret, { mode: 0o600 });
  const args = Object.entries({
    'admin-token-file': 'admin-token',
    'oidc-issuer': issuer,
    'oidc-audience': 'ippool',
    'oidc-client-id': 'ippool',
    'oidc-client-secret': 'secret-of-the-client',
    'public-url': 'http://localhost',
  }).map(([name, value]) => `--${name}=${value}`);
  const headers = { Authorization: `Bearer ${secret}` };
  return withServer(root, ['--memory', ...args], ({ url }) =>
    probe(url, [
      ['GET /login without a provider'],
      ['GET /login/callback without an attempt'],
      ['GET /login/session with a token', { headers }],
      ['POST /login/token', { headers }],
      ['POST /login/token without a token'],
      ['POST /logout'],
    ]),
  );
}

/** Sends requests in their order. Returns the status, the media type, the fields, and the error code of each response, by title. */
export async function probe(url: string, probes: readonly Probe[]) {
  const results: Record<string, object> = {};
  const ids = new Map<string, unknown>();
  for (const [title, request = {}] of probes) {
    const withIds = title.replaceAll(/\$([A-Z]+)/g, (_, name: string) => String(ids.get(name)));
    const response = await send(url, [withIds, request]);
    const text = await response.text();
    const type = response.headers.get('Content-Type')?.replace(/;.*/, '');
    const body = jsonIn(text, type);
    if (request.defines) ids.set(request.defines, body?.id ?? body?.results?.[0]?.id);

    const fields = body === undefined ? undefined : [...new Set(fieldsOf(body, ''))];
    results[title] = { status: response.status, type, fields, code: body?.code };
  }
  return results;
}

function jsonIn(text: string, type: string | undefined) {
  if (text.startsWith('ippool ')) return cniResultOf(text);
  return type?.endsWith('json') && text !== '' ? JSON.parse(text) : undefined;
}

function send(url: string, [title, { json, text, headers } = {}]: Probe): Promise<Response> {
  const [method = '', path = ''] = title.split(' ');
  return fetch(`${url}${path}`, {
    method,
    redirect: 'manual',
    headers: { ...headers, ...(json && { 'Content-Type': 'application/json' }) },
    body: json ? JSON.stringify(json) : text,
  });
}

/** The fields of a JSON value with their types, such as `references[].cluster string`. */
function fieldsOf(value: unknown, path: string): string[] {
  if (Array.isArray(value)) {
    return value.length === 0 ? [`${path} empty`] : value.flatMap((item) => fieldsOf(item, `${path}[]`));
  }
  if (typeof value !== 'object' || value === null) return [`${path} ${value === null ? 'null' : typeof value}`];
  return Object.entries(value).flatMap(([key, field]) => fieldsOf(field, path ? `${path}.${key}` : key));
}
