import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { OPERATOR, Service } from '../../faults/lists/service.ts';
import { Random } from '../../faults/random.ts';

/** A service with a heap of 4 MiB, in which the VM `owner` on hv0 has 10.0.0.2. */
async function start() {
  const service = new Service(() => Date.UTC(2030, 0), new Random(1), { cidr: '10.0.0.0/24', strategy: 'lowest' });
  await service.start([], 4 * 2 ** 20);
  await service.allocate(OPERATOR, { vm_id: 'owner', host: 'hv0' });
  const sendConflicts = (host: string, length: number) =>
    service.send(
      OPERATOR,
      host,
      Array.from({ length }, (_, n) => ({ vm_id: `${host}-${n}`, ip: '10.0.0.2' })),
    );
  return { service, sendConflicts };
}

describe('the memory that lists take', () => {
  it('a response has 1,000 conflicts and their total, and status has 20', async () => {
    const { service, sendConflicts } = await start();
    const { conflicts, totals } = await sendConflicts('hv1', 1100);
    assert.deepEqual([conflicts.length, totals.conflicts, (await service.alarms()).length], [1000, 1100, 20]);
    assert.equal((await service.alarms('hv1-50')).length, 1);
  });

  it('a list that does not fit into the heap is refused, alone or beside another', async () => {
    const { sendConflicts } = await start();
    await assert.rejects(sendConflicts('hv1', 2000), { code: 'payload_too_large' });
    const outcomes = await Promise.allSettled([sendConflicts('hv1', 800), sendConflicts('hv2', 800)]);
    assert.deepEqual(
      outcomes.flatMap(({ reason }) => reason?.code ?? []),
      ['overloaded'],
    );
  });

  it('a full memory forgets the largest lists, and a small one still spares its VM', async () => {
    const { service, sendConflicts } = await start();
    await service.send(OPERATOR, 'small', ['owner']);
    for (const [index, length] of [600, 500, 400].entries()) await sendConflicts(`hv${index + 1}`, length);

    assert.deepEqual([(await service.alarms('hv1-0')).length, (await service.alarms('hv3-0')).length], [0, 1]);
    assert.equal((await service.send(OPERATOR, 'hv0', [])).spared.length, 1);
  });
});
