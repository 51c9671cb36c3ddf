import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { stateSummaryOf } from '../../../../src/server/migration/checksum.ts';
import { readBackup } from '../../../../src/core/store/backup/read.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { FIXTURE, FIXTURE_SUMMARY } from './fixture.ts';

describe('a backup of version 1', () => {
  it('a version 1 backup still yields its original state and history', async () => {
    const reducers = reducersOf();
    const types = new Set<string>();
    const { head, counts } = await readBackup(FIXTURE, {
      head: ({ families: names }) => reducers.requireKnown(names),
      state: (events) => events.forEach((event) => assert.equal(reducers.admit(event), undefined)),
      history: (commits) => commits.forEach(([, events]) => events.forEach(({ type }) => types.add(type))),
    });
    assert.deepEqual(head, {
      position: '0000000000000019',
      created: '2026-12-21T13:52:55.678Z',
      application: '0.1.0',
      families: ['pool', 'access'],
    });
    assert.deepEqual(counts, { state: 21, history: 19 });
    assert.deepEqual(stateSummaryOf(reducers), FIXTURE_SUMMARY);
    const expected = ['network_added', 'ip_allocated', 'reservation_added', 'ip_released', 'token_added', 'tenant_set'];
    assert.deepEqual(types, new Set(expected));
  });
});
