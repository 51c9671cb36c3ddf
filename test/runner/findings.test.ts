import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { concernsAddress } from './findings.ts';

describe('a failure that concerns an address', () => {
  const failures = {
    'a lost lease': [{ actual: undefined, expected: '10.1.0.2' }, true],
    'a shared IPv6 address': [{ actual: [{ ips: ['fd00::2', 'fd00::2'] }], expected: [] }, true],
    'output without the address': [{ actual: 'no answer', expected: /10\.1\.0\.2/ }, true],
    'another comparison': [{ actual: 'version 0.4.0 at 12:30:00', expected: 'ready' }, false],
    'a command that has timed out': [new Error('ping -c 1 10.1.0.2'), false],
    'a canceled test': ['Promise resolution is still pending', false],
  } as const;
  for (const [name, [error, expected]] of Object.entries(failures))
    it(`for the test runner, ${name} is ${expected ? '' : 'not '}a sign that an address was shared or lost`, () =>
      assert.equal(concernsAddress('a guest > boots', error), expected));

  it('the test runner treats any failure as a possible address conflict if the title mentions an address, lease, or refusal', () => {
    for (const title of ['keeps its address', 'renews the lease', 'refuses a clone', 'starts no second guest'])
      assert.ok(concernsAddress(title, new Error('timed out')), title);
  });
});
