import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { SavedPlan } from '../../../../../src/api/schemas/plans.ts';
import { assertError } from '../../../../support/error-response.ts';
import { LAB, REALIZE, startLab } from './site.ts';

describe('a realized network', () => {
  it('ippool does not recommend resizing or merging a network for which it has created a cloud subnet', async () => {
    const lab = await startLab();
    const cidrs = { full: '10.0.1.0/28', empty: '10.0.8.0/22', neighbor: '10.0.12.0/22' };
    for (const [name, cidr] of Object.entries(cidrs)) {
      await lab.ok(lab.post('/networks', { name, cidr, ...LAB, ...REALIZE }));
    }
    await lab.settle();
    for (let left = Number((await lab.stats('full')).available_ips); left > 0; left--) {
      await lab.give({ network: 'full' });
    }
    await lab.give({ network: 'empty' });
    lab.pass(100 * 86_400_000);
    const check = (await lab.get('/check')).text;
    assert.match(check, /undersized/);
    assert.doesNotMatch(check, /network resize/);
    assert.doesNotMatch((await lab.get('/recommendations')).text, /resize|merge/);
  });
});

describe('a provider that is named when a plan is applied', () => {
  it('a network plan cannot be applied to a cloud whose reserved addresses would leave fewer hosts than the plan requires', async () => {
    const lab = await startLab();
    const apply = async (min_hosts: number) => {
      const request = { container: '10.0.0.0/16', requirements: [{ name: 'web', min_hosts, ...LAB }] };
      const { id } = await lab.ok(lab.post<SavedPlan>('/plans?save=true', request));
      return lab.post(`/plans/${id}/apply`, REALIZE);
    };
    assertError(await apply(30), 400, 'invalid_request', 'min_hosts');
    await lab.ok(apply(25));
  });
});
