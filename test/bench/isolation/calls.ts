import { until } from '../../support/until.ts';
import type { Door } from '../connection.ts';

// What the preparations of samples share.

/** Scales a documented limit. */
export type Part = (limit: number) => number;

export const list = <T>(length: number, item: (index: number) => T) =>
  Array.from({ length }, (_, index) => item(index));

/** @returns the parsed response */
export async function call<T = { id: string }>(door: Door, method: string, path: string, body?: object): Promise<T> {
  return JSON.parse(String(await door.call(method, path, body && JSON.stringify(body))) || '{}') as T;
}

/** Repeats a read until the text of its response shows that some background work has ended. */
export async function untilResponse(door: Door, path: string, isDone: (text: string) => boolean): Promise<void> {
  await until(async () => isDone(String(await door.call('GET', path))), { everyMs: 50, limitMs: Infinity });
}
