import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertError } from '../../support/error-response.ts';
import { startSite, V1 } from '../../support/site.ts';

async function start() {
  const site = await startSite();
  const { id, ip } = await site.give({ network: 'default', vm_id: 'a', host: 'hv1' });
  return { ...site, id, ip };
}

describe('a misnamed field that decides what a call releases', () => {
  const list = { live: ['b'], force: true };

  it('POST /reconcile refuses a misnamed filter, grace period, or switch, names the right field, and marks nothing', async () => {
    const { post, ips } = await start();
    const spellings = {
      'scope.vm_id_prefix': ['vm_prefix', 'vm-prefix', 'vmPrefix', 'vm_id_prefix', 'prefix', 'id_prefix'],
      'scope.tag': ['tag', 'tags'],
      host: ['node', 'node_name', 'nodeId', 'hypervisor', 'hosts', 'server'],
      network: ['net', 'subnet'],
      grace_seconds: ['grace', 'grace_period', 'gracePeriodSeconds', 'grace_minutes'],
      dry_run: ['apply', 'Apply', 'commit'],
      complete: ['completed', 'is_complete', 'compete'],
    };
    for (const [right, names] of Object.entries(spellings)) {
      for (const name of names) {
        const response = await post('/reconcile', { ...list, [name]: 'true' });
        assert.equal(assertError(response, 400, 'invalid_request', name).suggestion, right);
        assert.match(response.body.error, new RegExp(`write .*${right.replace('.', '.*')}.* in the body`));
        assertError(await post(`/reconcile?${name}=true`, list), 400, 'invalid_request', name);
      }
    }
    for (const name of ['vm_prefix', 'node', 'complete'])
      assertError(
        await post('/reconcile', { ...list, scope: { [name]: 'x' } }),
        400,
        'invalid_request',
        `scope.${name}`,
      );
    assertError(
      await post('/reconcile', { ...list, host: 'hv1', complete: 'yes' }),
      400,
      'invalid_request',
      'complete',
    );
    assert.deepEqual(await ips('?missing=true'), []);
  });

  it('POST /reconcile only warns about a name whose value or absence changes nothing', async () => {
    const { post } = await start();
    for (const more of [
      { apply: true, dry_run: false },
      { apply: false },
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

  it('a release refuses a misnamed condition in its URL or its body, and releases nothing', async () => {
    const { api, id, ip, ips } = await start();
    const cases = [
      ['delete', '/ip/release/a', { node: 'host', address: 'ip', lifetime: 'if_lifetime', subnet: 'network' }],
      ['delete', `/ip/release-by-ip/${ip}`, { net: 'network' }],
      ['post', `/allocations/${id}/release`, { hypervisor: 'host' }],
      ['delete', '/vms/a', { node: 'host', instance_id: 'instance' }],
    ] as const;
    for (const [method, path, names] of cases) {
      for (const [name, right] of Object.entries(names)) {
        for (const request of [api[method](`${V1}${path}?${name}=x`), api[method](V1 + path).send({ [name]: 'x' })])
          assert.equal(assertError(await request, 400, 'invalid_request', name).suggestion, right);
      }
    }
    const misplaced = await api.delete(`${V1}/ip/release/a`).send({ if_lifetime: 'run' });
    assert.match(misplaced.body.error, /write if_lifetime in the URL/);
    assert.deepEqual(await ips(''), [ip]);
  });

  it('a release only warns about such a name if it also has the right one', async () => {
    const { api } = await start();
    await api.delete(`${V1}/ip/release/a?host=hv1&node=n1`).send({ node: 'n1' }).expect(200).expect('Warning', /node/);
  });
});
