import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MacClaims } from '../../src/dnsmasq/mac-claims.ts';
import { staticHostConflicts } from '../../src/dnsmasq/static-hosts.ts';
import { parseCidr } from '../../src/net/cidr.ts';

const [OURS, OTHER] = ['52:54:00:00:00:0a', '52:54:00:00:00:0b'];

describe("somebody else's static host", () => {
  const claims = new MacClaims();
  for (const [ip, cidr] of Object.entries({ '10.0.0.2': '10.0.0.0/24', 'fd00::2': 'fd00::/64' }))
    claims.set(ip, { ip, mac: OURS, subnet: { cidr: parseCidr(cidr)! } });
  const displacedBy = (...hosts: string[]) => staticHostConflicts(hosts, claims).flatMap(({ displaced }) => displaced);

  it("a foreign dnsmasq static host conflicts if it takes a VM's address, or gives the VM another", () => {
    for (const host of [`${OTHER},10.0.0.2`, 'printer, 10.0.0.2', `${OURS},10.0.0.9,web`])
      assert.deepEqual(displacedBy(host), ['10.0.0.2']);
    assert.deepEqual(displacedBy('id:0:3:0:1,[FD00:0::2]'), ['fd00::2']);
  });

  it('a foreign dnsmasq static host is harmless if it agrees with ippool, or concerns other addresses', () => {
    assert.deepEqual(
      displacedBy(`${OURS.toUpperCase()},10.0.0.2`, `${OTHER},10.0.0.9`, `${OURS},10.1.0.2`, `${OURS},set:pxe`),
      [],
    );
  });
});
