import { describeApi } from '../../../src/api/openapi/openapi.ts';
import { finish } from '../../../src/base/collections/steps.ts';
import type { Door } from '../connection.ts';
import type { SiteServer } from './site.ts';

/** Values of path parameters, by name. */
export type PathValues = Readonly<Record<string, string>>;

/** Data that is expensive to create, and that consecutive samples share. Neither step is measured. */
export interface Fixture {
  /** @returns values of path parameters */
  setUp(door: Door): Promise<PathValues | undefined>;
  tearDown(door: Door, path: PathValues): Promise<unknown>;
}

/** One request to an operation. It must work alone, because `--only` may skip all others. */
export interface Sample {
  /** Distinguishes the requests to one operation. */
  readonly name?: string;
  /** Values that differ from {@link PATH_VALUES}. */
  readonly path?: PathValues;
  readonly query?: string;
  readonly accept?: string;
  /** A text is sent as it is, and anything else as JSON. */
  readonly body?: () => object | string;
  /** Whether the request is invalid on purpose, to measure its refusal. */
  readonly isRefused?: true;
  /** For a response without an end: the text after which the client disconnects. */
  readonly until?: string;
  /** Whether a signed-in user sends it, instead of the owner of the site's token. */
  readonly isFromUser?: true;
  /** Between two allocations of the hook, if it differs from the usual pause. */
  readonly pauseMs?: number;
  /** Why the operation has no measurement. */
  readonly omitted?: string;
  readonly fixture?: Fixture;
  /** Creates what the request needs, and is not measured. @returns further values of path parameters */
  readonly prepare?: (door: Door) => Promise<PathValues | undefined>;
  /** Waits for the work that the request has started, and is measured. */
  readonly finish?: (door: Door) => Promise<void>;
  /** Removes what would affect later requests, and is not measured. */
  readonly cleanUp?: (door: Door, path: PathValues) => Promise<unknown>;
}

/** By operation, such as `GET /api/v1/export`. An operation without samples gets one request without a query or a body. */
export type Samples = Readonly<Record<string, readonly Sample[]>>;

/** Values of path parameters that exist in the site. */
export const PATH_VALUES: PathValues = { network: 'large', vm_id: 'large-vm-0', ip: '10.64.0.3' };

export const CLUSTER_ONLY: Sample = { omitted: 'only a cluster has this operation' };

export interface NamedSample {
  readonly name: string;
  readonly operation: string;
  readonly sample: Sample;
}

/**
 * Requests to every operation of the OpenAPI document, and to the routes of other products that have samples. Reads come first and
 * deletions last, so that each finds the whole site.
 */
export function requestsOf(samples: Samples): NamedSample[] {
  const { paths } = finish(describeApi('', '/')) as { paths: Record<string, object> };
  const operations = ['get', 'post', 'put', 'patch', 'delete'].flatMap((method) =>
    Object.entries(paths).flatMap(([path, item]) => (method in item ? `${method.toUpperCase()} ${path}` : [])),
  );
  const others = Object.keys(samples).filter((operation) => !operations.includes(operation));
  return [...others, ...operations].flatMap((operation) =>
    (samples[operation] ?? [{}]).map((sample) => {
      return { name: sample.name === undefined ? operation : `${operation}, ${sample.name}`, operation, sample };
    }),
  );
}

/** Sends a sample, and reads the whole response. @throws Error for a status that the sample does not expect */
export async function send(
  server: SiteServer,
  operation: string,
  sample: Sample,
  body?: string,
  signal?: AbortSignal,
): Promise<void> {
  const { url, token, userToken } = server;
  const [method, template = ''] = operation.split(' ');
  const values = { ...PATH_VALUES, ...sample.path };
  const path = template.replaceAll(/\{(\w+)\}/g, (_, name: string) => encodeURIComponent(values[name] ?? 'unknown'));
  const headers = {
    'Content-Type': 'application/json',
    Accept: sample.accept ?? '*/*',
    Connection: 'close',
    ...(token !== undefined && { Authorization: `Bearer ${sample.isFromUser ? userToken : token}` }),
  };
  const response = await fetch(`${url}${path}?${sample.query ?? ''}`, { method, headers, body, signal });
  const { status } = response;
  if (status >= (sample.isRefused ? 500 : 400)) {
    throw new Error(`status ${status}: ${(await response.text()).slice(0, 200)}`);
  }
  const isEventStream = response.headers.get('Content-Type')?.startsWith('text/event-stream');
  const until = sample.until ?? (isEventStream ? '\n' : undefined);
  let tail = '';
  for await (const chunk of (response.body ?? []) as AsyncIterable<Uint8Array>) {
    if (until === undefined) continue;
    tail = tail.slice(-until.length) + Buffer.from(chunk).toString('latin1');
    if (tail.includes(until)) break;
  }
}
