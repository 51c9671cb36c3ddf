import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MacClaims } from '../../../../src/features/hypervisors/dnsmasq/mac-claims.ts';
import { staticHostConflicts } from '../../../../src/features/hypervisors/dnsmasq/static-hosts.ts';
import { parseCidr } from '../../../../src/base/net/cidr.ts';

const OURS = '52:54:00:00:00:0a';
const OTHER = '52:54:00:00:00:0b';

describe("somebody else's static host", () => {
  const claims = new MacClaims();
  for (const [ip, cidr] of Object.entries({ '10.0.0.2': '10.0.0.0/24', 'fd00::2': 'fd00::/64' })) {
    claims.set(ip, { ip, mac: OURS, vm: 'web 1', subnet: { cidr: parseCidr(cidr)! } });
  }
  const displacedBy = (...hosts: string[]) => staticHostConflicts(hosts, claims).flatMap(({ displaced }) => displaced);

  it("an operator's dhcp-host entry in dnsmasq is a conflict if it gives a VM's address to another device, or a different address to the VM", () => {
    for (const host of [`${OTHER},10.0.0.2`, 'printer, 10.0.0.2', `${OURS},10.0.0.9,web`]) {
      assert.deepEqual(displacedBy(host), ['10.0.0.2']);
    }
    assert.deepEqual(displacedBy('id:0:3:0:1,[FD00:0::2]'), ['fd00::2']);
  });

  it('the conflict says that the owner of a pinned address gets no lease, and offers a pinned VM its address if that is free', () => {
    const textOf = (host: string) => staticHostConflicts([host], claims)[0]!.text;
    assert.match(textOf(`${OTHER},10.0.0.2`), /gets no DHCP lease.*libvirt network$/);
    assert.match(textOf(`${OURS},10.0.0.9`), /ippool vm set 'web 1' --ip 10\.0\.0\.9 --replace$/);
  });

  it("an operator's dhcp-host entry in dnsmasq is no conflict if it matches ippool's allocation or concerns unrelated addresses", () => {
    assert.deepEqual(
      displacedBy(`${OURS.toUpperCase()},10.0.0.2`, `${OTHER},10.0.0.9`, `${OURS},10.1.0.2`, `${OURS},set:pxe`),
      [],
    );
  });
});
