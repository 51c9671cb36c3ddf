import assert, { AssertionError } from 'node:assert/strict';

/**
 * Keeps a failing `assert.ok` from reading its source file. Before version 24, Node looks there for the expression to put into the message,
 * but at its position in the code that tsx has compiled. That search can block the process for minutes, also in a check that is retried.
 */
export function keepOkFromReadingSources(): void {
  if (Number.parseInt(process.versions.node) >= 24) return;
  assert.ok = function ok(actual, message) {
    if (actual) return;
    if (message instanceof Error) throw message;
    throw new AssertionError({ message, actual, expected: true, operator: '==', stackStartFn: ok });
  };
}
