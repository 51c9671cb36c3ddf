import assert from 'node:assert/strict';
import dns from 'node:dns';
import { syncBuiltinESMExports } from 'node:module';
import { it } from 'node:test';
import { getFromPeer } from '../../../../src/features/cluster/etcd-member/peer-port.ts';

it('requests to a member whose name is slow to resolve share one lookup, and a later request gets a new one', async (t) => {
  const lookups: { name: string; end: (error: Error) => void }[] = [];
  t.mock.method(dns, 'lookup', (name: string, _: object, end: (error: Error) => void) => lookups.push({ name, end }));
  syncBuiltinESMExports();
  t.after(() => {
    t.mock.restoreAll();
    syncBuiltinESMExports();
  });

  const lookupsFor = async (names: readonly string[]) => {
    const requests = names.map((name) => getFromPeer(`http://${name}:5001/members`));
    const begun = lookups.splice(0);
    for (const { end } of begun) end(new Error('no such name'));
    await Promise.all(requests.map((request) => assert.rejects(request, /no such name/)));
    return begun.map(({ name }) => name);
  };

  assert.deepEqual(await lookupsFor(['a.invalid', 'a.invalid', 'b.invalid', 'a.invalid']), ['a.invalid', 'b.invalid']);
  assert.deepEqual(await lookupsFor(['a.invalid']), ['a.invalid']);
});
