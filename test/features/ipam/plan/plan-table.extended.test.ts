import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { PlanEvent, PlanSet } from '../../../../src/features/ipam/plan/events.ts';
import { PlanReducer } from '../../../../src/features/ipam/plan/reducer.ts';
import { MAX_PLANS } from '../../../../src/features/ipam/plan/plan-table.ts';

const ORIGIN = { at: 1, actor: 'test', request_id: 'r' };
const setOf = (plan: string, vrf = 'default'): PlanSet => ({
  type: 'plan_set',
  plan,
  vrf,
  strategy: 'priority',
  request: {},
  ...ORIGIN,
  blocks: [],
  unplaced: [],
  shortages: [],
});
const appliedOf = (plan: string): PlanEvent => ({ type: 'plan_applied', plan, ...ORIGIN });

describe('the plans that are kept', () => {
  it('saved network plans are restored unchanged from a snapshot that was serialized as JSON', () => {
    const reducer = new PlanReducer();
    for (const event of [setOf('a'), setOf('b'), appliedOf('a'), setOf('c')]) reducer.apply(event);
    reducer.apply({ type: 'plan_discarded', plan: 'c', ...ORIGIN });
    reducer.apply({ ...setOf('b'), at: 2 }); // rebased
    const again = reducer.offline.empty();
    for (const event of JSON.parse(JSON.stringify(reducer.snapshot())) as PlanEvent[]) again.apply(event);
    assert.deepEqual(again.plans.all, reducer.plans.all);
    assert.deepEqual([...again.plans.all.keys()], ['a', 'b']);
  });

  it('saving a network plan in a VRF that has the maximum number of plans drops the oldest applied plan of that VRF', () => {
    const { plans } = new PlanReducer();
    for (const event of [setOf('other', 'blue'), appliedOf('other')]) plans.apply(event);
    for (let n = 0; n < MAX_PLANS; n++) plans.apply(setOf(`plan-${n}`));
    for (const plan of ['plan-3', 'plan-2']) plans.apply(appliedOf(plan));
    plans.apply(setOf('another'));
    assert.equal(plans.ofVrf('default').length, MAX_PLANS);
    assert.ok(!plans.all.has('plan-2'));
    assert.ok(plans.all.has('other'));
  });
});
