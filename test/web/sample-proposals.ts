import assert from 'node:assert/strict';
import { Client } from '../../src/client/client.ts';

/** Adds proposals for the provider `lab` of the sample: one that needs no approval, one that is rejected, and one that waits. */
export async function addProposals(server: string): Promise<void> {
  const anna = new Client({ server, actor: 'anna' });
  const ben = new Client({ server, actor: 'ben' });
  const [first, second] = (await anna.discovery.page({ provider: 'lab', kind: 'subnet' })).rows;
  assert.ok(first && second);
  const tag = (observation: string, tags: Record<string, string>) =>
    anna.proposals.propose({ kind: 'tag_subnet', observation, tags, dry_run: false });
  const { proposal } = await tag(second.key, { team: 'nobody' });
  await ben.proposals.reject(proposal.id, 'The platform team still uses it');
  await anna.proposals.setPolicy({ name: 'tags', kind: 'tag_subnet', approvals: 'none' });
  await anna.proposals.setPolicy({ name: 'new-subnets', kind: 'create_subnet', approvals: 'two' });
  await tag(first.key, { 'cost-center': '4711' });
  const { realization } = await anna.networks.add({
    cidr: '10.1.4.0/24',
    name: 'ci-runners',
    realize: true,
    provider: 'lab',
    provider_network: 'net-1-1',
    reason: 'build fills up next month',
    dry_run: false,
  });
  const id = realization?.proposal ?? assert.fail();
  await ben.proposals.comment(id, 'Is a /24 enough? build has grown by 340 addresses in eight weeks.');
  await anna.proposals.comment(id, 'Yes: the runners get leases of a day, and 10.1.5.0/24 stays free for more.');
}
