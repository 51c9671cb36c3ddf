import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { WriteFaults } from '../../../../../src/features/clouds/provider/fake/control-plane.ts';
import { testContext } from '../context.ts';
import { never } from '../reading.ts';
import { describeWriter } from '../writer.conformance.ts';
import { creationIn } from '../writing.ts';
import { LAB, writableFake } from './writable.ts';

describeWriter('a fake site', writableFake);

async function creating(faults: WriteFaults, place: { parent?: string } = { parent: 'vpc' }) {
  const clock = { now: 0 };
  const site = writableFake(() => clock.now);
  const { control } = site.fake;
  control.faults = faults;
  const { writer } = site.type.create({}, testContext(site));
  const action = creationIn({ ...site, place: { ...LAB, ...place } }, 1);
  const next = (await writer?.inspect(action, never()))?.next;
  assert.ok(writer && next);
  return {
    clock,
    send: () => next.send('token', never()),
    isShown: async () => (await writer.inspect(action, never())).subnet !== undefined,
    effects: () => control.calls.map(({ effect }) => effect !== undefined),
  };
}

describe('the control plane of a fake site', () => {
  it('the fake cloud can simulate a lost response: the subnet is created, but the call fails', async () => {
    const { send, effects } = await creating({ fate: () => 'lost_response' });
    await assert.rejects(send(), { failure: 'transient' });
    assert.deepEqual(effects(), [true]);
  });

  it('the fake cloud can fail a request to create a subnet, and still carry it out seconds later', async () => {
    const { clock, send, isShown } = await creating({ fate: () => ({ lateMs: 5000 }) });
    await assert.rejects(send(), { failure: 'transient' });
    clock.now = 4999;
    assert.equal(await isShown(), false);
    clock.now = 5000;
    assert.equal(await isShown(), true);
  });

  it('the fake cloud refuses to create a duplicate of a new subnet, even before that subnet appears in reads', async () => {
    const { clock, send, isShown, effects } = await creating({ staleMs: () => 5000 });
    await send();
    assert.equal(await isShown(), false);
    await assert.rejects(send(), { failure: 'denied', requestId: 'request-2' });
    clock.now = 5000;
    assert.equal(await isShown(), true);
    assert.deepEqual(effects(), [true, false]);
  });

  it('the fake cloud ignores the idempotency token for a subnet outside any VPC, and creates the subnet twice', async () => {
    const { send, effects } = await creating({}, {});
    await send();
    await send();
    assert.deepEqual(effects(), [true, true]);
  });
});
