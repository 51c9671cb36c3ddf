import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FORGET_MS } from '../../../../../src/features/observed/reading.ts';
import { assertError } from '../../../../support/error-response.ts';
import { SCOPE } from '../../../../support/service.ts';
import { startLab } from './lab.ts';

async function start() {
  const lab = await startLab();
  const push = (listings: readonly object[]) => lab.post('/discovery/observations', { provider: 'hv-1', listings });
  const pushTags = (tags: unknown) =>
    push([{ kind: 'vm', complete: true, resources: [{ kind: 'vm', id: 'a', tags }] }]);
  return { ...lab, push, pushTags };
}

it('when discovery results are marked incomplete, ippool forgets only the ARP table entries that have not been seen for 30 days', async () => {
  const { push, pass, ids } = await start();
  const sample = (...found: readonly (readonly [id: string, source: string])[]) => {
    const resources = found.map(([id, source]) => ({ kind: 'address', id, ip: '10.0.0.1', source }));
    return push([{ kind: 'address', complete: false, resources }]);
  };
  await sample(['away', 'neighbor'], ['here', 'neighbor'], ['leased', 'lease']);
  pass(FORGET_MS - 1);
  await sample();
  assert.equal(ids(), 'away here leased');
  pass(1);
  await sample(['here', 'neighbor']);
  assert.equal(ids(), 'here leased');
});

it('the server handles other requests while it sorts a long list of discovered cloud resources', async () => {
  const { push, discovery } = await start();
  const ids = Array.from({ length: 5000 }, (_, at) => `vm-${(at * 7919) % 5000}`);
  await push([{ kind: 'vm', complete: true, resources: ids.map((id) => ({ kind: 'vm', id })) }]);
  let turns = 0;
  let turn = setImmediate(function count() {
    turns++;
    turn = setImmediate(count);
  });
  const first = await discovery.list(SCOPE, {}).next();
  clearImmediate(turn);
  assert.deepEqual(first.done ? [] : first.value.map(({ resource }) => resource.id), ids.sort().slice(0, 500));
  assert.ok(turns >= 5, `${turns} turns`);
});

it('the list of discovered resources reflects resources that were added, changed, or forgotten since it was last read', async () => {
  const { push, pass, discovery } = await start();
  const sample = (name: string, ...ids: string[]) => {
    const resources = ids.map((id) => ({ kind: 'address', id, name, ip: '10.0.0.1', source: 'neighbor' }));
    return push([{ kind: 'address', complete: false, resources }]);
  };
  const listed = async () => {
    const names: string[] = [];
    for await (const slice of discovery.list(SCOPE, {})) {
      names.push(...slice.map(({ resource }) => `${resource.id}:${resource.name}`));
    }
    return names.join(' ');
  };
  await sample('old', 'c', 'a');
  assert.equal(await listed(), 'a:old c:old');
  pass(FORGET_MS);
  await sample('new', 'c');
  assert.equal(await listed(), 'c:new');
  await sample('new', 'b');
  assert.equal(await listed(), 'b:new c:new');
});

describe('a hostile push', () => {
  it("pushed discovery results are rejected if a tag name contains control characters, whatever the tag's value is", async () => {
    const { pushTags, ids } = await start();
    for (const name of ['a\nb', 'a\u2028b', 'a\u0000b', 'a\u001b[2J']) {
      for (const value of [{ nested: [1] }, 'x'.repeat(2000)]) {
        assert.equal((await pushTags({ [name]: value })).status, 400, name);
      }
    }
    assert.equal((await pushTags({ 'a\u001b[2J': 'text' })).status, 400);
    assert.equal(ids(), '');
  });

  it('pushed discovery results are rejected with a tag named __proto__, while tags like "constructor" are stored as plain data', async () => {
    const { pushTags, observed, typesSince, store } = await start();
    const text = '{"constructor":"b","toString":"c"}';
    assert.equal((await pushTags(JSON.parse('{"__proto__":"a"}'))).status, 400);
    assert.equal((await pushTags(JSON.parse(text))).status, 200);
    const commits = store.commits.length;
    await pushTags(JSON.parse(text));
    assert.equal(JSON.stringify([...observed.all()][0]?.resource.tags), text);
    assert.ok(!typesSince(commits).includes('resources_observed'));
  });

  it('the server rejects uploaded discovery results that would give a provider more than 5,000 combinations of region and resource type', async () => {
    const { push, observed } = await start();
    const emptyIn = (batch: number) =>
      Array.from({ length: 1000 }, (_, at) => ({
        kind: 'vm',
        region: `r-${batch}-${at}`,
        complete: true,
        resources: [],
      }));
    for (const batch of [0, 1, 2, 3, 4, 4]) assert.equal((await push(emptyIn(batch))).status, 200);
    assertError(await push(emptyIn(5)), 409, 'provider_conflict');
    assert.equal(observed.sources.get('hv-1')?.listings.size, 5000);
  });
});
