import assert from 'node:assert/strict';
import type { Refusal } from './model.ts';

/** The HTTP API of a service that can be restarted. */
export interface Api {
  /** @param path below /api/v1 */
  send(method: string, path: string, body?: object): Promise<{ readonly status: number; readonly body: unknown }>;
  restart(): Promise<void>;
  close(): Promise<void>;
}

/** Lets an API be restarted while others use it: a restart waits for the requests under way, and new ones wait for it. */
export function shareable(api: Api): Api {
  const underWay = new Set<Promise<unknown>>();
  let restarting: Promise<void> | undefined;
  return {
    send: async (...request) => {
      while (restarting) await restarting;
      const response = api.send(...request);
      underWay.add(response);
      return response.finally(() => underWay.delete(response));
    },
    restart: () => {
      restarting ??= Promise.allSettled(underWay)
        .then(() => api.restart())
        .finally(() => (restarting = undefined));
      return restarting;
    },
    close: () => api.close(),
  };
}

/**
 * Sends a request and compares the status, or the code of the error and its candidates.
 *
 * @returns the body of a success
 */
export async function expect<T>(
  api: Api,
  expected: number | Refusal,
  method: string,
  path: string,
  body?: object,
): Promise<T | undefined> {
  const found = await api.send(method, path, body);
  const what = () => `${method} ${path} ${JSON.stringify(body)}: ${found.status} ${JSON.stringify(found.body)}`;
  if (typeof expected === 'number') {
    if (found.status !== expected) assert.fail(`${what()}, expected ${expected}`);
    return found.body as T;
  }
  const { code, details } = found.body as { code?: string; details?: { candidates?: { network: string }[] } };
  if (code !== expected.code) assert.fail(`${what()}, expected ${expected.code}`);
  if (expected.candidates) {
    assert.deepEqual(details?.candidates?.map(({ network }) => network).sort(), expected.candidates, what());
  }
  return undefined;
}

/** `?name=value…` of the values that are defined. */
export function query(values: Readonly<Record<string, string | undefined>>): string {
  const defined = Object.entries(values).filter((entry): entry is [string, string] => entry[1] !== undefined);
  return defined.length === 0 ? '' : `?${new URLSearchParams(defined).toString()}`;
}
