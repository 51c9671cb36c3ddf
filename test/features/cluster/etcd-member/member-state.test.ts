import assert from 'node:assert/strict';
import { it } from 'node:test';
import { memberStateOf } from '../../../../src/features/cluster/etcd-member/member-state.ts';

it("reads an etcd member's own alarms, with one or two spaces between their fields", () => {
  const errors = ['memberID:7 alarm:NOSPACE ', 'memberID:7  alarm:CORRUPT', 'memberID:8  alarm:NOSPACE'];
  const status = { header: { member_id: '7' }, leader: '7', errors } as unknown as Parameters<typeof memberStateOf>[0];
  assert.deepEqual(memberStateOf(status, undefined).alarms, ['NOSPACE', 'CORRUPT']);
});
