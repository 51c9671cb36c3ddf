import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startSite } from '../../../support/site.ts';

/** The tenants a and b have a network each in one VRF, and `lan` has no tenant. `hosts` says where the VM `web` is in each. */
async function start(hosts: Readonly<Record<string, string | undefined>>) {
  const site = await startSite();
  for (const [index, name] of ['a', 'b', 'lan'].entries()) await site.add(`10.${index + 1}.0.0/24`, { name });
  for (const name of ['a', 'b']) await site.post('/tenants', { name, networks: [name] });
  for (const [network, host] of Object.entries(hosts)) await site.give({ network, vm_id: 'web', host });
  /** Returns the error code, or the status of a success, and the addresses that are left. */
  const release = async (query: string) => {
    const { status, body } = await site.remove(`/ip/release/web?network=*${query}`);
    return [(body as { code?: string }).code ?? status, await site.ips('?vm_id=web')];
  };
  return { release };
}

describe('a release in all networks, when several tenants use the same VM ID', () => {
  const A = '10.1.0.1';
  const B = '10.2.0.1';
  const LAN = '10.3.0.1';
  const CASES: Record<
    string,
    [hosts: Parameters<typeof start>[0], query: string, outcome: string | number, left: string[]]
  > = {
    'affects only the VM on the given host': [{ a: 'hv1', b: 'elsewhere' }, '&host=hv1', 200, [B]],
    'for one host spares the VMs that have no host': [
      { a: 'hv1', b: undefined, lan: undefined },
      '&host=hv1',
      200,
      [B, LAN],
    ],
    'affects only the VM with the given address': [{ a: 'hv1', b: 'hv1' }, `&host=hv1&ip=${A}`, 200, [B]],
    'is refused as ambiguous if two of the VMs are on the given host': [
      { a: 'hv1', b: 'hv1' },
      '&host=hv1',
      'ambiguous_vrf',
      [A, B],
    ],
    'is refused as ambiguous if the request names no host': [
      { a: undefined, lan: undefined },
      '',
      'ambiguous_vrf',
      [A, LAN],
    ],
    'gets host_mismatch if none of the VMs is on the given host': [
      { a: 'hv2', b: undefined },
      '&host=hv1',
      'host_mismatch',
      [A, B],
    ],
    'gets address_mismatch if none of the VMs has the given address': [
      { a: 'hv1', b: 'hv1' },
      '&host=hv1&ip=10.1.0.9',
      'address_mismatch',
      [A, B],
    ],
    "includes the VM's NIC in a network without a tenant": [
      { a: 'hv1', b: 'hv2', lan: 'hv1' },
      `&host=hv1&ip=${A}`,
      200,
      [B],
    ],
  };
  for (const [title, [hosts, query, ...expected]] of Object.entries(CASES)) {
    it(`when VMs of several tenants have the same ID, a release by that ID ${title}`, async () => {
      const { release } = await start(hosts);
      assert.deepEqual(await release(query), expected);
    });
  }
});
