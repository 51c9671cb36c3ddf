import type { Response } from './exchange.ts';
import type { Placeholders } from './placeholders.ts';

/** Members that describe the running build. Their placeholders are `{version}` and `{uptime_seconds}`. */
export const BUILD: Readonly<Record<string, (value: unknown) => boolean>> = {
  version: (value) => typeof value === 'string' && /^\d+\.\d+\.\d+/.test(value),
  uptime_seconds: (value) => Number.isSafeInteger(value) && Number(value) >= 0,
};

export interface Difference {
  /** Where in the response, such as `status` or `body.0.hostname`. */
  readonly at: string;
  readonly recorded: unknown;
  readonly actual: unknown;
}

/**
 * How a response differs from the recorded one. Additional members of objects in the body are no difference. If the
 * status differs, the rest is not compared.
 */
export function differences(recorded: Response, actual: Response, ids: Placeholders): Difference[] {
  if (recorded.status !== actual.status) {
    return [{ at: 'status', recorded: recorded.status, actual: actual.status }];
  }
  const names = new Set([...Object.keys(recorded.headers), ...Object.keys(actual.headers)]);
  return [
    ...[...names].flatMap((name) => compare(`headers.${name}`, recorded.headers[name], actual.headers[name], ids)),
    ...compare('body', recorded.body, actual.body, ids),
  ];
}

function compare(at: string, recorded: unknown, actual: unknown, ids: Placeholders): Difference[] {
  const name = at.slice(at.lastIndexOf('.') + 1);
  if (recorded === `{${name}}` && BUILD[name]?.(actual) === true) return [];
  if (typeof recorded === 'string' && typeof actual === 'string' && ids.matches(recorded, actual)) return [];
  if (recorded === actual) return [];
  if (!isObject(recorded) || !isObject(actual) || Array.isArray(recorded) !== Array.isArray(actual)) {
    return [{ at, recorded, actual }];
  }
  if (Array.isArray(recorded) && recorded.length !== Object.keys(actual).length) return [{ at, recorded, actual }];
  return Object.keys(recorded).flatMap((key) => compare(`${at}.${key}`, recorded[key], actual[key], ids));
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null;
}
