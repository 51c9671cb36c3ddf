import assert from 'node:assert/strict';
import { it } from 'node:test';
import { isExpressible, replacementOf } from '../../../../../src/features/hypervisors/agent/filter/ruleset.ts';

it('the port filter keeps malformed names, MACs, and addresses out of the nft script', () => {
  const bad = 'x" }; oops';
  const port = { name: 'vnet1', vmId: 'web', mac: '52:54:00:00:00:01', zone: 'lan' };
  const zone = {
    id: 'lan',
    vrf: bad,
    isEnforced: true,
    ranges: [bad],
    routerIps: new Set([bad]),
    macs: new Set([bad, port.mac]),
  };
  const ports = new Map([[port.name, { ...port, ips: [bad], macs: [bad] }]]);
  assert.doesNotMatch(replacementOf({ zones: new Map([[zone.id, zone]]), ports }), /oops/);
  assert.ok(isExpressible(port));
  for (const field of ['name', 'vmId', 'mac']) assert.ok(!isExpressible({ ...port, [field]: bad }), field);
});
