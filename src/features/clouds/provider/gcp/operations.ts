// Compute Engine responds to a change with an operation, which is PENDING, then RUNNING, and then DONE, with or without an error.
// https://cloud.google.com/compute/docs/api/how-tos/api-requests-responses
import { sleep } from '../../../../base/timing/retry.ts';
import { ProviderError } from '../../../../base/provider-error.ts';
import type { ProviderCall } from '../writer.ts';
import type { GcpApi } from './api.ts';

interface Operation {
  readonly name: string;
  readonly status: string;
  readonly targetLink?: string;
  readonly httpErrorStatusCode?: number;
  readonly error?: { readonly errors?: readonly { readonly code?: string; readonly message?: string }[] };
}

/** A request that changes a subnetwork. */
export interface SubnetworkChange {
  readonly operation: 'subnetworks.insert' | 'subnetworks.delete' | 'subnetworks.patch';
  /** Such as `shop/regions/europe-west1`. */
  readonly region: string;
  /** The name of the subnetwork. Absent for an insertion. */
  readonly subnetwork?: string;
  readonly body?: object;
}

const METHODS = { 'subnetworks.insert': 'POST', 'subnetworks.delete': 'DELETE', 'subnetworks.patch': 'PATCH' } as const;
/** The pause between two wait requests. A wait lasts up to two minutes, but Google may return at once when it is overloaded. */
const PAUSE_MS = 1000;
const MAX_MESSAGE_LENGTH = 300;

/**
 * Builds a call that sends the change once and then waits for its operation, because only the operation reports errors. If the wait is
 * interrupted, a retry with the same token gets the same operation.
 */
export function gcpCallOf(api: GcpApi, { operation, region, subnetwork, body }: SubnetworkChange): ProviderCall {
  const path = `${region}/subnetworks${subnetwork === undefined ? '' : `/${subnetwork}`}`;
  return {
    operation,
    async send(token, signal) {
      const begun = toOperation(await api.send(METHODS[operation], `${path}?requestId=${token}`, body, signal));
      const { name, error, httpErrorStatusCode: status = 400 } = await waitFor(api, region, begun, signal);
      if (!error) return { requestId: name };
      const reasons = (error.errors ?? []).map(({ code = 'UNKNOWN', message = '' }) => `${code}: ${message}`);
      const message = `${operation} in ${region} failed: ${reasons.join('; ').slice(0, MAX_MESSAGE_LENGTH)}`;
      // Never report `throttled`, whatever the error code: a retry has the same token, and would get this failed operation again.
      throw new ProviderError(status >= 500 ? 'transient' : 'denied', message, undefined, name);
    },
  };
}

/** Whether an operation on a subnetwork is running, no matter who started it. */
export async function isChanging(
  api: GcpApi,
  region: string,
  subnetwork: string,
  signal: AbortSignal,
): Promise<boolean> {
  const operations = await api.listAll<Operation>({
    collection: 'regionOperations',
    path: `${region}/operations`,
    fields: ['targetLink'],
    filter: 'status != DONE',
    signal,
  });
  return operations.some(({ targetLink }) => targetLink?.endsWith(`/subnetworks/${subnetwork}`));
}

async function waitFor(api: GcpApi, region: string, begun: Operation, signal: AbortSignal): Promise<Operation> {
  let operation = begun;
  try {
    for (let pauseMs = 0; operation.status !== 'DONE'; pauseMs = PAUSE_MS) {
      await sleep(pauseMs, signal);
      operation = toOperation(await api.send('POST', `${region}/operations/${begun.name}/wait`, undefined, signal));
    }
    return operation;
  } catch (error) {
    if (!(error instanceof ProviderError)) throw error;
    // Google has accepted the change, so it may take effect even if the wait request is refused.
    throw new ProviderError(
      'transient',
      `The outcome of ${begun.name} is unknown: ${error.message}`,
      undefined,
      begun.name,
    );
  }
}

function toOperation(response: unknown): Operation {
  const { name, status } = (response ?? {}) as Partial<Operation>;
  if (typeof name === 'string' && /^[\w-]+$/.test(name) && status !== undefined) return response as Operation;
  throw new ProviderError('transient', 'The response to a change is not a Compute Engine operation');
}
