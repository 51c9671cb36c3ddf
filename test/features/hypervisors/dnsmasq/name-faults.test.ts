import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { NameClaims } from '../../../../src/features/hypervisors/dnsmasq/name-claims.ts';
import { DnsDomains } from '../../../../src/base/net/host-name.ts';

const RED = { domain: 'vm.test', realm: 'red' };
const BLUE = { domain: 'vm.test', realm: 'blue' };
const LAB = { domain: 'lab.vm.test', realm: 'blue' };

/** The kind of fault of each entry, all of different VMs. */
function faultsOf(...given: object[]) {
  const claims = new NameClaims();
  const entries = given.map((each, index) => ({ ip: `10.9.0.${index}`, subnet: RED, ...each }));
  for (const entry of entries) claims.set(entry.ip, entry, new DnsDomains([RED, BLUE, LAB]));
  claims.settle(() => false);
  return entries.map((entry) => claims.faultOf(entry, [entry.ip])?.kind);
}

describe('the fault of a name', () => {
  it("if VMs of two tenants have the same DNS name, ippool reports only the second VM's name as not published", () => {
    assert.deepEqual(faultsOf({ name: 'web' }, { name: 'web', subnet: BLUE }), [undefined, 'withheld']);
  });

  it("a VM's DNS name is reported as not published if it lies inside another network's DNS domain", () => {
    assert.deepEqual(faultsOf({ name: 'db.lab' }), ['withheld']);
  });

  it('two VMs with the same host name are both reported as having a DNS problem, but two VMs with the same alias are not', () => {
    assert.deepEqual(faultsOf({ name: 'web' }, { name: 'WEB' }), ['shared', 'shared']);
    assert.deepEqual(faultsOf({ aliases: ['www'] }, { aliases: ['www'] }), [undefined, undefined]);
  });
});
