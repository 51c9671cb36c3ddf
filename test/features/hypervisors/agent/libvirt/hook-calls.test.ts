import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Agent } from '../../../../../src/features/hypervisors/agent/agent.ts';
import { StartGate } from '../../../../../src/features/hypervisors/agent/hooks/start-gate.ts';
import { LibvirtHookCalls } from '../../../../../src/features/hypervisors/agent/libvirt/hook-calls.ts';
import { macOf, uuidOf } from './xml.ts';

const DOMAIN = {
  uuid: uuidOf(1),
  name: 'vm1',
  interfaces: [{ mac: macOf(1), network: 'lan', bridge: undefined, ips: [] }],
};

describe('the calls of a hook without tickets for an incoming migration', () => {
  for (const [pauseMs, expected] of [
    [29_000, ['receive', 'receive']],
    [30_000, ['receive', 'stopped', 'start']],
  ] as const) {
    it(`a VM start counts as part of an incoming migration only if it comes less than 30 seconds after libvirt's migrate hook (${pauseMs} ms)`, async (t) => {
      t.mock.timers.enable({ apis: ['setTimeout'] });
      const calls: string[] = [];
      const slow = (name: string) => async () => {
        calls.push(name);
        await Promise.resolve();
        t.mock.timers.tick(44_000);
        return {};
      };
      const hooks = new LibvirtHookCalls({
        settings: { bindings: [{ libvirt_network: 'lan' }] },
        gate: new StartGate({ now: Date.now } as never),
        records: { beginAttempt: () => undefined, endAttempt: () => undefined },
        vms: { get: () => ({ state: 'incoming' }), stopped: slow('stopped') },
        starts: { receive: slow('receive'), start: slow('start') },
      } as unknown as Agent);
      const ticket = await hooks.migrate(DOMAIN);
      t.mock.timers.tick(pauseMs);
      await hooks.prepare(DOMAIN, ticket);
      assert.deepEqual(calls, expected);
    });
  }
});
