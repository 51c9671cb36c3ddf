import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertError } from '../../../support/error-response.ts';
import { startSite, V1 } from '../../../support/site.ts';

async function start() {
  const site = await startSite();
  await site.give({ network: 'default', vm_id: 'a', host: 'hv1' });
  return site;
}

describe('a misnamed field that decides what a clean-up releases', () => {
  const list = { live: ['b'], force: true };

  it('POST /reconcile refuses a misnamed filter, grace period, or switch, names the right field, and marks nothing', async () => {
    const { post, ips } = await start();
    const spellings = {
      'scope.vm_id_prefix': ['vm_prefix', 'vm-prefix', 'vmPrefix', 'vm_id_prefix', 'prefix', 'id_prefix'],
      'scope.tag': ['tag', 'tags'],
      host: ['node', 'node_name', 'nodeId', 'hypervisor', 'hosts', 'server'],
      network: ['net', 'subnet'],
      grace_seconds: ['grace', 'grace_period', 'gracePeriodSeconds', 'grace_minutes'],
      complete: ['is_complete', 'compete'],
    };
    for (const [right, names] of Object.entries(spellings)) {
      for (const name of names) {
        const response = await post('/reconcile', { ...list, [name]: 'true' });
        assert.equal(assertError(response, 400, 'invalid_request', name).suggestion, right);
        assert.match(response.body.error, new RegExp(`write .*${right.replace('.', '.*')}.* in the body`));
        assertError(await post(`/reconcile?${name}=true`, list), 400, 'invalid_request', name);
      }
    }
    for (const [name, value] of Object.entries({ grace: 601, grace_minutes: 11, grace_hours: 1, gracePeriod: '1h' })) {
      assertError(await post('/reconcile', { ...list, [name]: value }), 400, 'invalid_request', name);
    }
    for (const name of ['vm_prefix', 'node', 'complete']) {
      assertError(
        await post('/reconcile', { ...list, scope: { [name]: 'yes' } }),
        400,
        'invalid_request',
        `scope.${name}`,
      );
    }
    assertError(
      await post('/reconcile', { ...list, host: 'hv1', complete: 'yes' }),
      400,
      'invalid_request',
      'complete',
    );
    assert.deepEqual(await ips('?missing=true'), []);
  });

  it('POST /reconcile only warns about a name whose loss releases no more than the caller meant', async () => {
    const { post } = await start();
    for (const more of [
      { apply: true, dry_run: false },
      { apply: true },
      { commit: '159e2ed3' },
      { completed: true },
      { complete: '2027-01-01T10:00:00Z' },
      { grace: 600 },
      { grace_minutes: '10' },
      { grace_ms: 60_000 },
      { node: 'n1', host: 'hv1' },
      { node: null },
      { complete: null },
      { comment: 'nightly' },
    ]) {
      const { status, body, text } = await post('/reconcile', { ...list, ...more });
      const [name] = Object.keys(more);
      assert.equal(status, 200, text);
      assert.match(String(body.warnings), new RegExp(`ignored: ${name}|${name} was ignored`));
    }
  });

  it('a release only warns about such a name, because programs send it to describe the VM', async () => {
    const { api, give } = await start();
    const path = `${V1}/ip/release/b`;
    const releases = [
      ...['node', 'address', 'subnet'].map((name) => () => api.delete(`${path}?${name}=x`)),
      ...['node', 'ip_address', 'lifetime'].map((name) => () => api.delete(path).send({ [name]: 'x' })),
    ];
    for (const release of releases) {
      await give({ network: 'default', vm_id: 'b' });
      await release()
        .expect(200)
        .expect('Warning', /ignored/);
    }
  });
});
