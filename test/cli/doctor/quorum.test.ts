import assert from 'node:assert/strict';
import { it } from 'node:test';
import { AGENT_TO_SERVICE, problem, warning } from '../../../src/cli/doctor/diagnosis.ts';
import { QUORUM, withoutEffectsOfLostQuorum } from '../../../src/cli/doctor/service.ts';

const [quorum, node, dnsmasq] = [QUORUM, AGENT_TO_SERVICE, 'dnsmasq'].map((about) =>
  problem(about, 'fails', 'repair it'),
);

it('doctor reports a lost quorum once, instead of adding a connection failure for each node', () => {
  assert.deepEqual(withoutEffectsOfLostQuorum([quorum, node, node, node, dnsmasq]), [quorum, dnsmasq]);
});

it("doctor keeps reporting the agent's connection failures if a lost quorum does not explain them", () => {
  const spare = warning(AGENT_TO_SERVICE, 'has no quorum', 'the agent uses the other nodes');
  for (const findings of [
    [node, node],
    [quorum, spare, node],
  ]) {
    assert.deepEqual(withoutEffectsOfLostQuorum(findings), findings);
  }
});
