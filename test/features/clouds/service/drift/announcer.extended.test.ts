import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Event } from '../../../../../src/api/schemas/events.ts';
import { address, NORTH, startDriftSite, subnet } from './site.ts';

async function start() {
  const site = await startDriftSite();
  const poll = (isLeader = true) => site.announcer.run(() => isLeader);
  return {
    ...site,
    poll,
    settle: () => poll().then(() => poll()),
    announced: async () => {
      const { body } = await site.get<Event[]>('/events?type=drift_found,drift_resolved&limit=1000');
      return body.map(({ type, data }) => `${type} ${String(data.subject)}`);
    },
  };
}

describe('the announcement of drift', () => {
  it('drift between ippool and a cloud causes one event after the sync that finds it, and one event when it is resolved', async () => {
    const site = await start();
    await site.see([subnet('a', '10.0.1.0/24'), subnet('note', '172.16.0.0/24')]);
    await site.poll();
    await site.see([address('172.16.0.9')]);
    await site.poll();
    assert.deepEqual(await site.announced(), []);
    await site.poll();
    const found = ['drift_found 172.16.0.9', 'drift_found 10.0.1.0/24'];
    assert.deepEqual(await site.announced(), found);
    await site.apply('import', '?kind=unmanaged');
    for (let syncs = 0; syncs < 2; syncs++) await site.see([]).then(site.settle);
    assert.deepEqual(await site.announced(), [...found, 'drift_resolved 10.0.1.0/24']);
    const { body } = await site.get<{ details: string }[]>('/audit?action=drift_found&limit=1');
    assert.match(
      body[0]?.details ?? '',
      /^Found drift: The subnet a \(10.0.1.0\/24\) is not in the plan \(drift-\w+\)$/,
    );
  });

  it('drift is counted on a cluster node that is not the leader, and causes no event once a user has ignored it', async () => {
    const site = await start();
    await site.see([subnet('a', '10.0.1.0/24')]);
    assert.equal(await site.drifts.countLast(), undefined);
    await site.poll(false).then(() => site.poll(false));
    assert.equal((await site.drifts.countLast())?.by_kind.unmanaged, 1);
    const [{ id } = assert.fail()] = await site.list();
    await site.post(`/drift/items/${id}/ignore`, { reason: 'known', until: '2027-01-01' });
    await site.see([]).then(site.settle);
    assert.deepEqual(await site.announced(), []);
  });

  it('a node that becomes the leader after a cloud sync emits the events for the drift that the sync found', async () => {
    const site = await start();
    await site.see([subnet('a', '10.0.1.0/24')]);
    for (const isLeader of [false, false, true]) await site.poll(isLeader);
    assert.deepEqual(await site.announced(), ['drift_found 10.0.1.0/24']);
  });

  it('new drift causes an event within minutes, even if cloud syncs follow each other without a pause', async () => {
    const site = await start();
    for (let minutes = 0; minutes <= 5; minutes++) {
      await site.see([subnet('a', '10.0.1.0/24')], NORTH);
      await site.poll();
      site.pass(60_000);
    }
    assert.deepEqual(await site.announced(), ['drift_found 10.0.1.0/24']);
  });
});
