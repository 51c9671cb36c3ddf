import assert from 'node:assert/strict';
import { it } from 'node:test';
import { FilterFindings } from '../../../../../src/features/hypervisors/agent/filter/findings.ts';

it('the port filter shows a violation as "past" after 90 seconds without an offending packet, and as current if another arrives', () => {
  const use = { port: 'vnet1', kind: 'server', mac: '52:54:00:00:00:01' } as const;
  const rules = {
    zones: new Map([['zone', { id: 'zone', vrf: 'default', isEnforced: false, ranges: [], routerIps: new Set() }]]),
    ports: new Map([['vnet1', { vmId: 'vm1', zone: 'zone' }]]),
  };
  const findings = new FilterFindings();
  const after = (seconds: number, ...uses: (typeof use)[]) => {
    findings.update(rules, uses, seconds * 1000);
    return findings.list().map(({ past }) => (past ? 'past' : 'current'));
  };
  assert.deepEqual(
    [after(0, use), after(89), after(90), after(95, use), after(695)],
    [['current'], ['current'], ['past'], ['current'], []],
  );
});
