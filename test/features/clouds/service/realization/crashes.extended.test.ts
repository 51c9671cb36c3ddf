import assert from 'node:assert/strict';
import { it } from 'node:test';
import { sized } from '../../../../support/size.ts';
import { type Lab, REALIZE, startLab } from './site.ts';

/** What an operator does, each step until it has the wanted effect. */
const STEPS: readonly ((lab: Lab) => Promise<unknown>)[] = [
  (lab) => lab.post('/networks', { cidr: '10.0.1.0/24', name: 'web', labels: { team: 'shop' }, ...REALIZE }),
  (lab) => lab.post('/networks', { cidr: '10.0.8.0/22', name: 'pods', ...REALIZE, range_of: 'web' }),
  (lab) => lab.post('/networks/pods/decommission', { dry_run: false }),
  (lab) => lab.post('/networks/web/decommission', { dry_run: false }),
];

/** Runs them with a crash after a number of commits. Returns whether it came to that. */
async function run(lifetime: number): Promise<boolean> {
  let lab = await startLab();
  const first = lab;
  const start = lab.store.commits.length;
  lab.store.lifetime = start + lifetime;
  for (const step of STEPS) {
    await step(lab);
    await lab.settle().catch((error: unknown) => assert.ok(lab.store.isDead, String(error)));
    if (lab.store.isDead) {
      lab = await startLab({ before: lab });
      await step(lab);
      await lab.settle();
    }
    const networks = [...lab.pool.networks].filter(({ id }) => id !== 'default');
    assert.deepEqual(
      networks.map(({ cidrText, settings }) => `${cidrText} ${settings.drain ?? 'active'}`),
      lab.subnets().flatMap(({ cidrs }) => cidrs.map((cidr) => `${cidr} active`)),
    );
    assert.deepEqual(await lab.lines(), []);
  }
  assert.deepEqual(
    lab.calls().map((call) => call.split(' ')[0]),
    ['CreateSubnet', 'AddTags', 'AddRange', 'RemoveRange', 'DeleteSubnet'],
  );
  const count = (type: string) =>
    lab.store.commits
      .slice(start)
      .flat()
      .filter((event) => event.type === type).length;
  assert.deepEqual(['proposal_made', 'link_set', 'network_removed'].map(count), [4, 2, 2]);
  return lab !== first;
}

it('ippool creates and deletes a cloud subnet and its secondary range exactly once, at whichever commit the service crashes', async () => {
  let lifetime = 0;
  while (
    await run(lifetime).catch((cause: unknown) => Promise.reject(new Error(`after ${lifetime} commits`, { cause })))
  ) {
    lifetime += sized(5, 1);
  }
  assert.ok(lifetime > 20, `only ${lifetime} commits`);
});
