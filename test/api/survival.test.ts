import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { describeSurvival, survivalOf } from '../../src/api/wording/survival.ts';
import type { ClusterStatus } from '../../src/client/client.ts';

/** @param states a letter for each node: `u` is up, `d` is down, and `l` is a learner */
function clusterOf(states: string, role = 'leader'): ClusterStatus {
  const members = [...states].map((state, index) => ({
    node_id: `hv${index + 1}`,
    role: state === 'l' ? 'learner' : 'follower',
    healthy: state !== 'd',
  }));
  return { role, members, clients: members.filter(({ healthy }) => healthy) } as never;
}

describe('the loss of a node', () => {
  for (const [states, text] of Object.entries({
    u: 'would stop the service (the cluster has only one node)',
    uu: 'would stop the service (a cluster of two nodes fails if either does)',
    uul: 'would stop the service (a cluster of two nodes fails if either does, and hv3 has not joined yet)',
    uuu: 'would be survived (3 of 3 nodes work, and 2 are needed)',
    udu: 'would stop the service (hv2 is down, and 2 of the 3 nodes are needed)',
    uuud: 'would stop the service (hv4 is down, and 3 of the 4 nodes are needed)',
    uuuud: 'would be survived (4 of 5 nodes work, and 3 are needed)',
    duuud: 'would stop the service (hv1, hv5 are down, and 3 of the 5 nodes are needed)',
  })) {
    it(`the cluster status says that the loss of a node ${text}`, () => {
      const survival = survivalOf(clusterOf(states));
      assert.deepEqual([describeSurvival(survival), survival.isPair === true], [text, states === 'uu']);
    });
  }

  it('the cluster status does not claim to survive a node failure if the remaining nodes could not reach each other to form a quorum', () => {
    const withCut = (states: string) => {
      const cluster = clusterOf(states);
      cluster.members[1].cannot_reach = ['hv3'];
      return survivalOf(cluster);
    };
    assert.deepEqual(withCut('uuu'), { survives: false, text: 'hv2 cannot reach hv3; repair the network' });
    assert.deepEqual([withCut('uuuuu').survives, withCut('uuuud').survives], [true, false]);
  });

  it('two nodes with an external database survive the loss of one node', () => {
    const survives = (states: string) => survivalOf(clusterOf(states, 'client')).survives;
    assert.deepEqual([survives('uu'), survives('ud')], [true, false]);
  });
});
