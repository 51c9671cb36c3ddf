import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { concernsAddress } from './findings.ts';

describe('a failure that concerns an address', () => {
  const failures = {
    'an expected IP is undefined': [{ actual: undefined, expected: '10.1.0.2' }, true],
    'an IPv6 address occurs twice': [{ actual: [{ ips: ['fd00::2', 'fd00::2'] }], expected: [] }, true],
    'some output lacks an expected IP': [{ actual: 'no answer', expected: /10\.1\.0\.2/ }, true],
    'two strings without IPs differ': [{ actual: 'version 0.4.0 at 12:30:00', expected: 'ready' }, false],
    'a command has timed out': [new Error('ping -c 1 10.1.0.2'), false],
    'it was canceled': ['Promise resolution is still pending', false],
  } as const;
  for (const [name, [error, expected]] of Object.entries(failures)) {
    it(`the test runner does ${expected ? '' : 'not '}suspect a duplicate or lost IP address if a test fails because ${name}`, () =>
      assert.equal(concernsAddress('a guest > boots', error), expected));
  }

  it("the test runner suspects a duplicate or lost IP address if a failed test's title mentions an address, lease, or refusal", () => {
    for (const title of ['keeps its address', 'renews the lease', 'refuses a clone', 'starts no second guest']) {
      assert.ok(concernsAddress(title, new Error('timed out')), title);
    }
  });
});
