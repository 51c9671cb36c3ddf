import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { describe, it } from 'node:test';
import request from 'supertest';
import { ippool } from '../../cli/in-process.ts';
import { RosterSite } from '../../core/roster/site.ts';
import { hookBody } from '../../support/hook-body.ts';
import { cniBody } from '../../support/cni-body.ts';

type Fields = Readonly<Record<string, string>>;

const STOPS = { release: 'stop' };
const VM_RUN = { program: 'vm-run', lifetime: 'run', take_over: 'false', wished_mac: 'auto' };
const KEEPS = { ...VM_RUN, lifetime: 'kept' };
const WAITS = /^fail .*hv2/m;

/** Two hosts with a guest each, which obey the hook's routes as the scripts do. The next address is 172.16.0.4. */
async function makeSite(usual: Fields, { hasHostTokens = false } = {}) {
  const site = await RosterSite.open();
  const secrets = { admin: '', hv1: '', hv2: '' };
  const folders = { hv1: new Map<string, string>(), hv2: new Map<string, string>() };
  const api = (method: string, path: string, name = 'admin') => {
    const secret = secrets[name] || secrets.admin;
    site.pass(1000);
    return request(site.app.handler)
      [method](`/api/v1/${path}`)
      .set(secret ? { Authorization: `Bearer ${secret}` } : {});
  };
  for (const name of hasHostTokens ? Object.keys(secrets) : []) {
    const token = name === 'admin' ? { name, role: 'admin' } : { name, role: 'allocator', own: true };
    secrets[name] = (await api('post', 'tokens').send(token).expect(201)).body.secret;
  }

  const call = async (host: string, route: string, fields: Fields = {}) => {
    const files = Object.fromEntries(folders[host]);
    const body = hookBody({ host, note: site.notes.get(host) ?? '', ...usual, ...fields }, files);
    const { text } = await api('post', `hook/${route}`, host).accept('text/plain').send(body);
    for (const [, name, content] of text.matchAll(/^save (\S+) (.*)$/gm)) folders[host].set(name, content);
    for (const [, name] of text.matchAll(/^delete (.*)$/gm)) folders[host].delete(name);
    for (const [, note] of text.matchAll(/^note (.*)$/gm)) site.notes.set(host, note);
    return text;
  };
  /** Returns the address, or else the whole answer. */
  const start = async (host: string, vm_id: string, fields: Fields = {}) => {
    const text = await call(host, 'start', { vm_id, networks: 'default', ...fields });
    return /^set (?:VM_)?IP='?([\d.]+)/m.exec(text)?.[1] ?? text;
  };
  /** Removes a VM's file, and returns the name of its marker. */
  const forget = (host: string, vmId: string) => {
    const name = [...folders[host].keys()].find((each) => each.startsWith(`${vmId},`));
    folders[host].delete(name);
    return `${name}.pending`;
  };
  const release = (host: string, query: Fields) =>
    api('delete', 'hook/release', host)
      .accept('text/plain')
      .query({ host, ...query });

  await api('patch', 'networks/default').send({ cooldown_seconds: 0, sticky_seconds: 0 }).expect(200);
  for (const host of ['hv1', 'hv2']) await start(host, `first-of-${host}`);
  await call('hv1', 'offer');
  return {
    site,
    api,
    call,
    start,
    forget,
    release,
    sendMarker: (host: string, pending: string) => release(host, { pending, note: site.notes.get(host) }),
    addressesOf: (vmId: string) =>
      site.app.pool.ofVm(vmId).map(({ network, allocation }) => network.ipAt(allocation.offset)),
  };
}

describe('a VM whose recorded address may have gone to another VM since the backup', () => {
  /** The backup has job at 172.16.0.4, which a guest on hv2 has by now. */
  async function loseRelease(usual: Fields, options = {}) {
    const hosts = await makeSite(usual, options);
    const { site, start, forget, release } = hosts;
    assert.equal(await start('hv1', 'job'), '172.16.0.4');
    const backup = [...site.events];

    forget('hv1', 'job');
    await release('hv1', { vm_id: 'job' }).expect(200);
    assert.equal(await start('hv2', 'guest'), '172.16.0.4');
    await site.restore(backup);
    return hosts;
  }

  for (const [script, usual] of Object.entries({ hook: STOPS, 'vm-run.sh': VM_RUN, 'vm-run.sh --keep': KEEPS })) {
    for (const hasHostTokens of [false, true]) {
      it(`waits, and then gets another address: ${script}${hasHostTokens ? ', with host tokens' : ''}`, async () => {
        const { start, call } = await loseRelease(usual, { hasHostTokens });
        assert.match(await start('hv1', 'job'), WAITS);
        assert.match(await start('hv1', 'job'), WAITS, 'a copy of the record proves nothing');

        await call('hv2', 'offer');
        const ip = await start('hv1', 'job');
        assert.match(ip, /^172\.16\.0\.\d+$/);
        assert.notEqual(ip, '172.16.0.4');
      });
    }
  }

  it('a container that comes back with the same ID waits', async () => {
    const { site } = await makeSite({});
    const add = () =>
      request(site.app.handler)
        .post('/cni/v2/ADD')
        .set({ 'CNI-Host': 'hv1', 'CNI-ContainerID': 'job', 'CNI-Ifname': 'eth0' })
        .type('text/plain')
        .send(cniBody({ cniVersion: '1.1.0', name: 'default', ipam: { type: 'ippool' } }));
    assert.match((await add()).text, /"172\.16\.0\.4\/24"/);
    await site.restore([...site.events]);
    assert.match((await add()).text, /"details":"agents_pending"/);
  });

  it('a VM that vm-run.sh has kept resumes while other hosts are awaited', async () => {
    const { site, start } = await makeSite(VM_RUN);
    const ip = await start('hv1', 'job', { ...KEEPS, boot: 'first' });
    await site.restore([...site.events]);
    assert.equal(await start('hv1', 'job', { boot: 'second' }), ip);
    assert.deepEqual(site.awaited, ['hv2']);
  });

  it('a VM whose address vm-run.sh never releases starts while other hosts are awaited', async () => {
    const { site, start } = await makeSite(VM_RUN);
    await site.allocate('declared');
    await site.restore([...site.events]);
    assert.equal(await start('hv1', 'declared'), '172.16.0.4');
  });

  it('the address with which a guest still runs stays, although its host has saved a later one', async () => {
    const { site, api, call, start, addressesOf } = await makeSite({ nic: 'eth0' });
    await start('hv1', 'web');
    const backup = [...site.events];

    const nics = [{ name: 'eth0', networks: ['default'], ips: ['172.16.0.9'] }];
    await api('put', 'vms/web').send({ nics, replace: true }).expect(200);
    assert.match(await call('hv1', 'offer'), /^save web,172\.16\.0\.9,/m);

    await site.restore(backup);
    await call('hv1', 'offer');
    assert.deepEqual(addressesOf('web'), ['172.16.0.4']);
  });
});

describe('a release of an allocation from before a loss', () => {
  /** The backup has web on hv1, where it has stopped since. */
  async function stopAfterBackup({ hasMigrated, hasHostTokens = false }) {
    const hosts = await makeSite(STOPS, { hasHostTokens });
    await hosts.start('hv1', 'web');
    const backup = [...hosts.site.events];
    if (hasMigrated) {
      await hosts.api('post', 'ip/allocate', 'hv1').send({ vm_id: 'web', host: 'hv2', migrating: true }).expect(200);
      await hosts.start('hv2', 'web', { migrating: 'true' });
    }
    await hosts.call('hv1', 'offer');
    return { ...hosts, backup, marker: hosts.forget('hv1', 'web') };
  }

  for (const [loss, isMarker, hasHostTokens] of [
    ['restore', true, false],
    ['restore', false, true],
    ['startOn', true, true],
    ['startOn', false, false],
  ] as const) {
    const name = `${isMarker ? 'a marker' : 'a stop'} after ${loss === 'restore' ? 'a restore' : 'a start on an old copy'}`;
    it(`spares a guest that has migrated, and records its new host: ${name}`, async () => {
      const hosts = await stopAfterBackup({ hasMigrated: true, hasHostTokens });
      const { site, backup, marker, call, release, addressesOf } = hosts;
      const send = async (host: string) => {
        const query = isMarker ? { pending: marker } : { vm_id: 'web' };
        const { text } = await release(host, { ...query, note: site.notes.get(host) });
        return [text.split('\n')[0], ...addressesOf('web')];
      };
      await site[loss](backup);
      assert.deepEqual(await send('hv1'), ['ippool more', '172.16.0.4']);

      for (const host of ['hv1', 'hv2']) await call(host, 'offer');
      await site.startOn();
      assert.deepEqual(await send('hv1'), ['ippool ok', '172.16.0.4']);
      assert.deepEqual(await send('hv2'), ['ippool ok']);
    });
  }

  it("the former host's list marks no guest that has migrated, neither before nor after its new host is heard", async () => {
    const { site, backup, api, call, forget } = await stopAfterBackup({ hasMigrated: true });
    const isMarked = async () => {
      await api('post', 'reconcile')
        .send({ host: 'hv1', live: ['first-of-hv1'], complete: true, dry_run: false })
        .expect(200);
      return site.app.pool.ofVm('web')[0].allocation.attributes.missing_since !== undefined;
    };
    await site.restore(backup);
    assert.equal(await isMarked(), false);
    await call('hv2', 'offer');
    assert.equal(await isMarked(), false);

    forget('hv2', 'web');
    await call('hv2', 'offer');
    assert.equal(await isMarked(), true);
  });

  it('advises a release that ends the leak if the file on the other host is left from an earlier move', async (t) => {
    const { site, start, call, release, addressesOf } = await makeSite({});
    await start('hv2', 'web');
    await start('hv1', 'web', { take_over: 'true' });
    await site.restore(site.events);
    for (const host of ['hv1', 'hv2']) await call(host, 'offer');
    const [, advice] = /run: ippool (.*)/.exec((await release('hv1', { vm_id: 'web' })).text);
    assert.deepEqual(addressesOf('web'), ['172.16.0.4']);

    const server = createServer(site.app.handler).listen(0, '127.0.0.1');
    t.after(() => server.close().closeAllConnections());
    await once(server, 'listening');
    const env = { IPPOOL_SERVER: `http://127.0.0.1:${server.address().port}` };
    const { code, stderr } = await ippool(advice.split(' '), { env });
    assert.deepEqual([code, addressesOf('web')], [0, []], stderr);
  });

  it('counts as a stop while it waits, so that the VM can then start on another host', async () => {
    const { site, start, call, forget, release } = await makeSite({});
    const ip = await start('hv1', 'web');
    await site.restore(site.events);
    await start('hv1', 'web');

    forget('hv1', 'web');
    assert.match((await release('hv1', { vm_id: 'web', command: 'stop' })).text, /^ippool more/);
    await call('hv2', 'offer');
    assert.equal(await start('hv2', 'web'), ip);
  });

  it('neither waits nor counts as a stop if it is late, and names another address', async () => {
    const { site, start, release } = await makeSite({});
    await start('hv1', 'web');
    await site.restore(site.events);
    await start('hv1', 'web');

    assert.match((await release('hv1', { vm_id: 'web', ip: '172.16.0.99' })).text, /^ippool ok\nwarn /);
    assert.match(await start('hv2', 'web'), /web runs on host hv1/);
  });

  it('frees the address once the other hosts have reported without it', async () => {
    const { site, backup, marker, call, sendMarker, addressesOf } = await stopAfterBackup({ hasMigrated: false });
    await site.restore(backup);
    await call('hv2', 'offer');
    await sendMarker('hv1', marker).expect(200);
    assert.deepEqual(addressesOf('web'), []);
  });
});

describe("a folder with a note, beside another URL's responses", () => {
  const other = { other: '/hook-of-b' };

  it('starts a VM without a warning on a healthy site', async () => {
    const { call } = await makeSite({});
    assert.doesNotMatch(await call('hv1', 'start', { vm_id: 'web', networks: 'default', ...other }), /^(warn|fail)/m);
  });

  for (const route of ['start', 'offer']) {
    it(`does not end the wait for its host with "${route}"`, async () => {
      const { site, call } = await makeSite({});
      await site.restore([...site.events]);
      const text = await call('hv1', route, { vm_id: 'web', networks: 'default', ...other });
      assert.deepEqual(site.awaited, ['hv1', 'hv2']);
      assert.match(text, /still waits for hv1, because \/hook-of-b has responses from another URL/);
    });
  }
});
