import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { checkConsistency } from '../../../src/core/pool/rules/consistency.ts';
import { Setting } from './setting.ts';

const PREFIX = { first: 1n << 64n, last: (2n << 64n) - 1n };

function start() {
  const setting = new Setting();
  return { setting, network: setting.add('n', 'fd00::/32', { cooldown_seconds: 60 }) };
}

/** Fails the test instead of letting a loop run forever. */
function limitCalls(t: TestContext, object: object, method: string): void {
  const original = object[method].bind(object);
  let calls = 0;
  t.mock.method(object, method, (...words) => (++calls > 50 ? assert.fail('too many steps') : original(...words)));
}

describe('a delegated prefix is skipped in one step', () => {
  it("the search for a free IP in a VM's reservation skips a /64 in cool-down without visiting each of its IPs", (t) => {
    const { setting, network } = start();
    setting.allocate(network, 'router', { ip: 'fd00:0:0:1::', prefixLength: 64 });
    setting.release(network, 'router');
    setting.reserve(network, 'r', 'fd00:0:0:1::-fd00:0:0:2::ff', 'web');
    limitCalls(t, network, 'within');
    assert.equal(setting.allocate(network, 'web'), 'fd00:0:0:2::');
  });

  it('the consistency check reports a /64 that is neither free nor allocated without visiting each of its IPs', (t) => {
    const { setting, network } = start();
    setting.allocate(network, 'web');
    network.free.delete(PREFIX.first, PREFIX.last);
    limitCalls(t, network, 'byOffset');
    const findings = () => [...checkConsistency(network)].filter(Boolean);
    assert.deepEqual(findings(), [{ kind: 'lost', ...PREFIX, problem: 'is not free, and nobody has it' }]);
    network.freeSpace.earmark(PREFIX.first, PREFIX.last);
    assert.deepEqual(findings(), []);
  });
});
