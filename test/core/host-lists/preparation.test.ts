import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { HOUR_MS, MINUTE_MS } from '../../../src/base/time-units.ts';
import { HostWait } from '../../../src/core/host-lists/host-wait.ts';
import { start } from './site.ts';

const FOLDER = '/run/starts/hv1@boot-1:11';
const OTHER = '/run/timer/hv1@boot-1:22';
const GUEST = { vm_id: 'guest', ip: '10.9.0.2' };
const ELSEWHERE = { vm_id: 'far', ip: '10.7.0.5' };

/** A service whose wait for hv1 has ended. Its requests are those of the hook, which test/faults/hook runs itself. */
async function startPrepared(t: TestContext, named = ['hv1']) {
  const hostWait = new HostWait(named);
  hostWait.skip();
  const site = await start(t, { hostWait });
  const { admin, url } = site;

  let count = 0;
  const tokenOf = async (more = {}) =>
    (await admin.tokens.create({ name: `t${++count}`, role: 'allocator', ...more })).secret;
  const usual = await tokenOf();
  const post = async (path: string, body: object, folder: string, token: string) => {
    const headers = { 'content-type': 'application/json', authorization: `Bearer ${token}`, 'x-hook-folder': folder };
    const response = await fetch(`${url}/api/v1/${path}`, { method: 'POST', headers, body: JSON.stringify(body) });
    assert.equal(response.status, 200);
    return response.json();
  };

  const startVm = (vm_id: string, { folder = FOLDER, token = usual, ...more } = {}) =>
    post(
      'allocations/bulk',
      { atomic: true, requests: [{ network: 'lan', vm_id, host: 'hv1', ...more }] },
      folder,
      token,
    );
  const offer = (allocations = [], { folder = FOLDER, token = usual, ...more } = {}) =>
    post('reconcile/offer', { host: 'hv1', complete: true, allocations, ...more }, folder, token);
  const offerTwice = async (allocations = [], more = {}) => {
    for (let round = 0; round < 2; round++) await offer(allocations, more);
  };
  const problems = async (client = admin) =>
    ((await client.summary()).unprepared_hosts ?? []).map(({ problem }) => problem).join('\n');
  return { ...site, tokenOf, startVm, offer, offerTwice, problems };
}

describe('a host that is not named', () => {
  it('a start or an offer raises a warning for an hour, which a limited token does not see', async (t) => {
    const { app, startVm, offer, problems, tokenOf, clientWith } = await startPrepared(t);
    await startVm('web', { host: 'hv2' });
    await offer([], { host: 'hv3', complete: false, folder: '' });
    await offer([], { host: 'hv4' });
    app.pass(HOUR_MS - MINUTE_MS);
    assert.deepEqual((await problems()).match(/^\S+(?= is not in --wait-for)/gm), ['hv2', 'hv3', 'hv4']);
    assert.equal(await problems(clientWith(await tokenOf({ role: 'operator', networks: ['lan'] }))), '');

    app.pass(MINUTE_MS);
    assert.equal(await problems(), '');
  });

  it('only the last 20 names are kept', async (t) => {
    const { offer, problems } = await startPrepared(t);
    for (let number = 2; number <= 22; number++) await offer([], { host: `hv${number}` });
    assert.match(await problems(), /^hv3 (.*\n){19}hv22 /);
  });

  it("lists, other programs, a limited token, and a host's handover raise nothing", async (t) => {
    const { startVm, offer, send, problems, tokenOf } = await startPrepared(t);
    await send([GUEST], { host: 'hv2' });
    await startVm('plain', { host: 'hv3', folder: '' });
    await offer([], { host: 'hv4', token: await tokenOf({ networks: ['lan'] }) });

    const token = await tokenOf({ name: 'hv1', own: true });
    await startVm('web', { token });
    await startVm('web', { token, host: 'hv5', migrating: true });
    assert.equal(await problems(), '');
  });

  it('without --wait-for, offers raise nothing', async (t) => {
    const { allocate, offer, problems, alarms } = await startPrepared(t, []);
    await allocate('new');
    assert.equal((await offer([GUEST])).conflicts.length, 1);
    assert.deepEqual([await problems(), await alarms()], ['', []]);
  });
});

describe('a host without a timer', () => {
  it('the warning begins ten minutes after the first start, and ends an hour after the last', async (t) => {
    const { app, startVm, problems } = await startPrepared(t);
    await startVm('web');
    app.pass(9 * MINUTE_MS);
    await startVm('db');
    assert.equal(await problems(), '');
    app.pass(MINUTE_MS);
    assert.match(await problems(), /^hv1 has started a VM, but has sent no complete offer/);

    app.pass(HOUR_MS - MINUTE_MS);
    assert.equal(await problems(), '');
    await startVm('web');
    assert.equal(await problems(), '');
  });

  it("an earlier hook's offer counts as a start, and only what would end the wait ends the warning", async (t) => {
    const { app, offer, send, problems, tokenOf, clientWith } = await startPrepared(t);
    const token = await tokenOf({ role: 'operator', networks: ['lan'] });
    for (const end of [() => offer([GUEST]), () => send([GUEST])]) {
      await offer([GUEST], { complete: false, folder: '' });
      app.pass(10 * MINUTE_MS);
      await send([GUEST.vm_id]);
      await send([GUEST], {}, clientWith(token));
      await offer([GUEST], { token });
      assert.match(await problems(), /no complete offer/);

      await end();
      assert.equal(await problems(), '');
    }
  });
});

describe('a timer that reads another folder', () => {
  it('the second offer that lacks a started VM raises a warning, which lasts until the timer is corrected', async (t) => {
    const { startVm, offer, problems } = await startPrepared(t);
    const folder = Buffer.from('/home/jürgen/hv1@boot-1:11').toString('latin1');
    await startVm('web', { folder });
    await offer([], { folder: OTHER });
    assert.equal(await problems(), '');

    await offer([], { folder: OTHER });
    await startVm('web', { folder });
    // A VM in the timer's folder does not protect the other one.
    await offer([await startVm('db', { folder: OTHER })], { folder: OTHER });
    assert.match(
      await problems(),
      /^hv1 has started web with the folder \/home\/jürgen, but its timer reads \/run\/timer,/,
    );

    await offer([], { folder });
    assert.equal(await problems(), '');
  });

  it("the warning ends if the VM starts in the timer's folder, or if the host is off for an hour", async (t) => {
    const { app, startVm, offerTwice, problems } = await startPrepared(t);
    for (const end of [() => startVm('web', { folder: OTHER }), () => app.pass(HOUR_MS)]) {
      await startVm('web');
      await offerTwice([], { folder: OTHER });
      assert.match(await problems(), /its timer reads/);
      await end();
      assert.equal(await problems(), '');
    }
  });

  it('a correct offer by hand does not hide the timer for good', async (t) => {
    const { startVm, offer, problems } = await startPrepared(t);
    await offer([await startVm('web')]);
    await offer([], { folder: OTHER });
    assert.equal(await problems(), '');
    await offer([], { folder: OTHER });
    assert.match(await problems(), /its timer reads/);
  });

  it('the last 20 starts are kept, but no start displaces a VM that an offer has lacked', async (t) => {
    const { admin, startVm, offerTwice, problems } = await startPrepared(t);
    await admin.networks.add({ name: 'big', cidr: '10.8.0.0/24' });
    const startMany = async (prefix: string) => {
      for (let number = 1; number <= 21; number++) await startVm(prefix + number, { network: 'big' });
    };
    await startMany('early');
    await offerTwice([], { folder: OTHER });
    await startMany('late');
    assert.match(await problems(), /^hv1 has started early2 /);
  });

  for (const [title, steps] of Object.entries({
    'the same folder': ({ offerTwice }) => offerTwice(),
    'a reboot': ({ offerTwice }) => offerTwice([], { folder: '/run/timer/hv1@boot-2:22' }),
    'a hook that names no folder': ({ offerTwice }) => offerTwice([], { folder: '' }),
    'a path with a control character': ({ offerTwice }) => offerTwice([], { folder: '/run/\t/hv1@boot-1:22' }),
    'a release': async ({ admin, offerTwice }) => {
      await admin.ip.release('web', { network: 'lan' });
      await offerTwice([], { folder: OTHER });
    },
    'a move to another host': async ({ startVm, offerTwice }) => {
      await startVm('web', { host: 'hv2', force: true, folder: '' });
      await offerTwice([], { folder: OTHER });
    },
    'a bind mount': ({ offerTwice }) => offerTwice([], { folder: '/run/timer/hv1@boot-1:11' }),
    'a folder that was emptied': ({ offerTwice }) => offerTwice([], { folder: '/run/starts/hv1@boot-1:22' }),
    'a response that was moved, and then deleted': async ({ offer, offerTwice }) => {
      await offer([{ ...GUEST, vm_id: 'web' }], { folder: OTHER });
      await offerTwice([], { folder: OTHER });
    },
  })) {
    it(`an offer that lacks a started VM raises nothing with ${title}`, async (t) => {
      const site = await startPrepared(t);
      await site.startVm('web');
      await steps(site);
      assert.equal(await site.problems(), '');
    });
  }
});

describe('what the offers of a named host cannot bring back', () => {
  it("status names a shared address with the hook's remedy, until the first offer after that remedy", async (t) => {
    const { allocate, offer, alarms, tokenOf, clientWith } = await startPrepared(t);
    await allocate('new', { host: 'hv2' });
    for (const complete of [true, false]) {
      const { messages } = await offer([GUEST], { complete });
      const [{ problem, remedy }] = await alarms();
      assert.equal(`${problem}. ${remedy}`, `Address conflict: ${messages[0].text}. Then check the result`);
    }
    assert.deepEqual(await alarms(clientWith(await tokenOf({ role: 'operator', networks: ['lan'] }))), []);

    await offer([]);
    assert.deepEqual(await alarms(), []);
  });

  it('a shared address comes before any number of other problems', async (t) => {
    const { allocate, offer, alarms } = await startPrepared(t);
    await allocate('new', { host: 'hv2' });
    const lost = Array.from({ length: 25 }, (_, at) => ({ vm_id: `far${at}`, ip: `10.7.0.${at + 2}` }));
    await offer([...lost, GUEST]);

    const found = await alarms();
    assert.equal(found.length, 20);
    assert.match(found[0].problem, /10\.9\.0\.2, which is allocated to VM new/);
    assert.match(found[1].remedy, /^No network contains 10\.7\.0\.2: .*vm-hook\.sh destroy far0/);
  });

  it("a host that is not named, a limited token, and a network beyond a host's token raise no alarm", async (t) => {
    const { allocate, offer, alarms, tokenOf } = await startPrepared(t);
    await allocate('new', { host: 'hv2' });
    await offer([GUEST], { host: 'hv3' });
    await offer([GUEST], { token: await tokenOf({ networks: ['lan'] }) });
    assert.deepEqual(await alarms(), []);

    await offer([ELSEWHERE], { token: await tokenOf({ name: 'hv1', own: true, networks: ['lan'] }) });
    assert.deepEqual(await alarms(), []);
  });

  it("the timer's offer ends the alarm of a start that has used another token", async (t) => {
    const { allocate, offer, alarms, tokenOf } = await startPrepared(t);
    await allocate('new', { host: 'hv2' });
    await offer([]);
    await offer([GUEST], { complete: false, token: await tokenOf({ name: 'hv1', own: true, networks: ['lan'] }) });
    assert.equal((await alarms()).length, 1);

    await offer([]);
    assert.deepEqual(await alarms(), []);
  });
});
