import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { warningsOf } from '../../../src/client/response.ts';
import { V1 } from '../../support/site.ts';
import { MAC, nic, OTHER_MAC, startVmSite } from './vms/site.ts';

type Method = 'post' | 'put' | 'patch';

/** `web` has the name web.vm.test, and `db` is its neighbor. An agent serves `wan`. */
async function start() {
  const site = await startVmSite();
  await site.patch('/networks/lan', { domain: 'vm.test' });
  await site.patch('/networks/wan', { unique_mac: true });
  await site.api
    .put(`${V1}/hosts/hv1`)
    .send({ bindings: [{ networks: ['wan'] }] })
    .expect(({ ok, text }) => assert.ok(ok, text));
  await site.declare('web', [nic('eth0', { mac: MAC })], { hostname: 'web', aliases: ['www.shop'] });
  await site.declare('db', [nic('eth0', { mac: OTHER_MAC })], { hostname: 'db' });

  const send = async (method: Method, path: string, body: object) => {
    const { ok, text, headers } = await site.api[method](V1 + path).send(body);
    assert.ok(ok, text);
    return warningsOf(new Response(null, { headers: headers.warning ? { warning: headers.warning } : {} }));
  };
  const preview = (method: Method, path: string, body: object) =>
    path.startsWith('/networks')
      ? send(method, path, { ...body, dry_run: true })
      : send(method, `${path}?dry_run=true`, body);
  return { ...site, send, preview };
}

describe('the warnings of a dry run', () => {
  for (const [what, method, path, body, expected] of [
    ["adding a VM with another's MAC", 'put', '/vms/new', { nics: [nic('eth0', { mac: MAC })] }, /also used by web/],
    ["giving a VM another's MAC", 'patch', '/vms/db', { nic_edits: [{ mac: MAC }] }, /also used by web/],
    [
      'excluding the last addresses',
      'patch',
      '/networks/lan',
      { excluded: ['10.1.0.4-10.1.0.254'] },
      /No address is left/,
    ],
    ['growing a served network', 'patch', '/networks/wan', { cidr: '10.2.0.0/23' }, /^In 10.2.0.0\/23/],
    [
      'a domain that covers an alias',
      'patch',
      '/networks/wan',
      { domain: 'shop.vm.test' },
      /'www.shop' gets no DNS record/,
    ],
    [
      'a new network that covers an alias',
      'post',
      '/networks',
      { cidr: '10.3.0.0/24', domain: 'shop.vm.test' },
      /'www.shop' gets no DNS record/,
    ],
  ] as const) {
    it(`the dry run of ${what} warns as the change does`, async () => {
      const { send, preview } = await start();
      const previewed = await preview(method, path, body);
      assert.match(previewed.join('\n'), new RegExp(expected, 'm'));
      assert.deepEqual(await send(method, path, body), previewed);
    });
  }

  it('a shared MAC is logged only after a change, however a dry run is spelled', async () => {
    const { log, send } = await start();
    const logged = () => log.filter(({ message }) => message.includes('same MAC')).length;
    const body = { nic_edits: [{ mac: MAC }] };
    for (const query of ['dry_run=true', 'dry_run=1', 'dry_run']) await send('patch', `/vms/db?${query}`, body);
    assert.equal(logged(), 0);

    await send('patch', '/vms/db?dry_run=false', body);
    assert.equal(logged(), 1);
  });

  it('an exclusion that leaves an address causes no warning', async () => {
    const { preview } = await start();
    assert.deepEqual(await preview('patch', '/networks/lan', { excluded: ['10.1.0.5-10.1.0.254'] }), []);
  });

  it("a dry run warns of another VM's host name, unless the VM has it already or both share it on purpose", async () => {
    const { send, preview } = await start();
    const warning = 'The host name web.vm.test is also used by web, so it resolves to both VMs';
    assert.deepEqual(await preview('put', '/vms/new', { hostname: 'Web', nics: [nic('eth0')] }), [warning]);
    assert.deepEqual(await preview('patch', '/vms/db', { hostname: 'web.vm.test' }), [warning]);
    assert.deepEqual(await preview('patch', '/vms/db', { hostname: 'we' }), []);

    await send('patch', '/vms/web', { aliases: ['web'] });
    assert.ok(!(await preview('patch', '/vms/db', { hostname: 'web', aliases: ['web'] })).includes(warning));

    await send('patch', '/vms/db', { hostname: 'web' });
    assert.deepEqual(await preview('patch', '/vms/db', { nic_edits: [{ ips: ['10.1.0.50'] }] }), []);
  });

  it('an edit of a VM does not repeat a warning that it has not caused', async () => {
    const { send, preview } = await start();
    await send('patch', '/networks/wan', { gateway: null });
    const nics = [nic('eth0'), nic('eth1', { networks: ['wan'], primary: true })];
    assert.match((await send('put', '/vms/new', { nics })).join(), /gets no default route/);
    assert.deepEqual(await preview('patch', '/vms/new', { description: 'Wiki' }), []);
    assert.deepEqual(await send('patch', '/vms/new', { description: 'Wiki' }), []);
  });

  it('an edit of a network does not repeat a warning that it has not caused', async () => {
    const { send, preview } = await start();
    assert.match(
      (await send('patch', '/networks/wan', { unique_mac: false, dhcp_lease_seconds: 600 })).join(),
      /Only DHCP sends/,
    );
    assert.deepEqual(await preview('patch', '/networks/wan', { description: 'Uplink' }), []);
    assert.deepEqual(await send('patch', '/networks/wan', { description: 'Uplink' }), []);
  });
});
