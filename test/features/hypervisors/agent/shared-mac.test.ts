import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { withEntries } from '../../../../src/features/hypervisors/agent/entries.ts';
import { newRecord, type VmRecord } from '../../../../src/features/hypervisors/agent/record.ts';
import { Segment, type SegmentDnsmasq } from '../../../../src/features/hypervisors/agent/segment.ts';
import type { DhcpEntry } from '../../../../src/api/schemas/hosts.ts';

const entryIn = (prefix: string) =>
  ({ vrf: 'default', ip: `${prefix}.2`, network: `${prefix}.0/24`, mac: 'a', expires_at: null }) as DhcpEntry;
const A = entryIn('10.1.0');
const B = entryIn('10.2.0');

describe('a MAC in two networks', () => {
  it("if the service stops listing one of two addresses of a running guest's MAC, the agent keeps the DHCP entries of both addresses", () => {
    const { view, ...empty } = newRecord('vm');
    const vm = { ...view.vm, nics: [{ addresses: [A] }] };
    const record = { ...empty, state: 'running', dhcp: [A, B], view: { ...view, vm, dhcp: [A] } };
    assert.deepEqual(withEntries(record as unknown as VmRecord, 0).dhcp, [B, A]);
  });

  it('if two VMs have the same MAC, the agent fails the start of the VM that would get the wrong address from dnsmasq', async (t) => {
    const conflicts = [{ cidrs: [A.network, B.network], displaced: [B.ip], text: 'shared' }];
    const done = () => Promise.resolve(undefined);
    const dnsmasq = {
      conflicts,
      listeners: { unreached: [] },
      unwritten: [],
      isServing: true,
      sync: done,
      close: done,
    } as unknown as SegmentDnsmasq;
    const segment = new Segment({ dnsmasq: '/dnsmasq' }, dnsmasq, { info: () => undefined, warn: () => undefined });
    t.after(() => segment.keeper.close());
    assert.deepEqual(
      [await segment.confirm([A]), await segment.confirm([B])],
      [undefined, { text: 'shared', isTransient: false }],
    );
  });
});
