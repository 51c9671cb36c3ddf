import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { SavedPlan } from '../../../../src/api/schemas/plans.ts';
import { startSite } from '../../../support/site.ts';

it('applying a subnet plan with declarative=true again adds no duplicates, because unnamed networks are matched by site, tags, and labels', async () => {
  const { add, patch, post } = await startSite();
  await add('10.0.0.0/16', { kind: 'container', name: 'c' });
  const apply = async (settings: object) => {
    const request = { container: 'c', declarative: true, requirements: [{ prefix_length: 24, ...settings }] };
    const { id, blocks } = (await post<SavedPlan>('/plans?save=true', request)).body;
    await post(`/plans/${id}/apply`, {});
    return blocks[0]?.cidr;
  };
  const uses = [{ site: 'ams' }, { site: 'fra' }, { tags: ['tenant:acme'] }, { labels: { team: 'web' } }, {}];
  for (const run of ['first', 'second']) {
    for (const [nth, use] of uses.entries()) assert.equal(await apply(use), `10.0.${nth}.0/24`, `${run} run`);
  }
  await patch('/networks/10.0.0.0%2F24', { owner: 'ada' });
  assert.equal(await apply({ site: 'ams', description: 'edited', mtu: 9000 }), '10.0.0.0/24');
});
