import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { AuditEntry } from '../../../../src/api/schemas/history.ts';
import type { ReconcileResponse } from '../../../../src/api/schemas/host-lists.ts';
import { assertError } from '../../../support/error-response.ts';
import { NOW } from '../../../support/app.ts';
import { after, startHistorySite } from '../../../support/history-site.ts';

const GRACE = 600;

/** vm-0 to vm-4 have addresses; vm-0 and vm-1 are on host-a, the others on host-b. */
async function start() {
  const site = await startHistorySite();
  for (let i = 0; i < 5; i++) {
    await site.give({ network: 'default', vm_id: `vm-${i}`, tags: [i < 2 ? 'host-a' : 'host-b'] });
  }
  const ask = (live: readonly string[], more: object = {}) =>
    site.api.post('/api/v1/reconcile').send({ live, grace_seconds: GRACE, ...more });
  const reconcile = async (live: readonly string[], more: object = {}) => {
    const answer = await ask(live, more);
    assert.equal(answer.status, 200, answer.text);
    return answer.body as ReconcileResponse;
  };
  /** Each missing VM, whether it is due, and whether it was released. */
  const found = async (live: readonly string[], more: object = {}) =>
    (await reconcile(live, more)).missing.map(({ vm_id, due, released }) => [vm_id, due, released]);
  const holders = async () =>
    ((await site.api.get('/api/v1/allocations')).body as { vm_id: string }[]).map(({ vm_id }) => vm_id);
  return { ...site, ask, reconcile, found, holders };
}

const WET = { dry_run: false };
const WITHOUT_4 = ['vm-0', 'vm-1', 'vm-2', 'vm-3'];
const ALL = [...WITHOUT_4, 'vm-4'];

describe('POST /api/v1/reconcile', () => {
  it('by default, POST /reconcile reports the VMs that are missing from the list of running VMs, and releases nothing', async () => {
    const { reconcile, holders, pass, get } = await start();
    pass(5000);
    const answer = await reconcile(WITHOUT_4);
    const [{ id, ...missing } = assert.fail()] = answer.missing;
    assert.deepEqual(missing, {
      network_id: 'default',
      vrf: 'default',
      ip: '172.16.0.6',
      vm_id: 'vm-4',
      nic: '',
      missing_since: after(NOW, 5),
      due: false,
      released: false,
    });
    assert.deepEqual({ ...answer, missing: [] }, { dry_run: true, checked: 5, missing: [], released: 0 });
    assert.equal((await get(`/allocations/${id}`)).body.vm_id, 'vm-4');
    pass(GRACE * 1000);
    const again = await reconcile(WITHOUT_4);
    const [late = assert.fail()] = again.missing;
    assert.equal(late.missing_since, after(NOW, 5), 'since the first run that did not see it');
    assert.deepEqual([late.due, again.released], [true, 0]);
    assert.equal((await holders()).length, 5);
  });

  it("POST /reconcile releases a VM's address once the VM is missing from two lists of running VMs, a grace period apart", async () => {
    const { found, holders, pass } = await start();
    pass(GRACE * 1000);
    assert.deepEqual(
      await found(WITHOUT_4, WET),
      [['vm-4', false, false]],
      'old enough, but missing for the first time',
    );
    pass(GRACE * 1000 - 1);
    assert.deepEqual(await found(WITHOUT_4, WET), [['vm-4', false, false]]);
    pass(1);
    assert.deepEqual(await found(WITHOUT_4, WET), [['vm-4', true, true]]);
    assert.deepEqual(await holders(), WITHOUT_4);
    assert.deepEqual(await found(WITHOUT_4, WET), []);
  });

  it('a dry run of POST /reconcile starts the grace period of a VM that is not listed as running, so a later real run can release the VM', async () => {
    const { found, pass } = await start();
    await found(WITHOUT_4);
    pass(GRACE * 1000);
    assert.deepEqual(await found(WITHOUT_4, WET), [['vm-4', true, true]]);
  });

  it('POST /reconcile does not release a VM the first time that it is missing from the list of running VMs, even with a grace period of 0', async () => {
    const { found } = await start();
    assert.deepEqual(await found(WITHOUT_4, { ...WET, grace_seconds: 0 }), [['vm-4', false, false]]);
    assert.deepEqual(await found(WITHOUT_4, { ...WET, grace_seconds: 0 }), [['vm-4', true, true]]);
  });

  it('when POST /reconcile releases a VM that is no longer running, the audit log records the caller and the reason "reconciled"', async () => {
    const { as, get } = await start();
    const body = { live: WITHOUT_4, grace_seconds: 0, dry_run: false };
    await as('cron', '/reconcile', body);
    await as('cron', '/reconcile', body);
    const [entry] = (await get<AuditEntry[]>('/audit?action=ip_released&details=object')).body;
    assert.deepEqual([entry?.user, entry?.details.reason, entry?.details.vm_id], ['cron', 'reconciled', 'vm-4']);
  });

  it('if a missing VM reappears in the list of running VMs and then vanishes again, POST /reconcile waits a new grace period to release it', async () => {
    const { found, pass } = await start();
    await found(WITHOUT_4);
    pass(GRACE * 1000);
    assert.deepEqual(await found(ALL, WET), []);
    assert.deepEqual(await found(WITHOUT_4, WET), [['vm-4', false, false]], 'it is missing anew');
    pass(GRACE * 1000);
    assert.deepEqual(await found(WITHOUT_4, WET), [['vm-4', true, true]]);
  });

  it('if a VM that is not listed as running requests its address again, POST /reconcile postpones the release of that address', async () => {
    const { found, pass, post } = await start();
    await found(WITHOUT_4);
    pass(GRACE * 1000);
    assert.equal((await post('/allocations', { network: 'default', vm_id: 'vm-4' })).status, 200);
    assert.deepEqual(await found(WITHOUT_4, WET), [['vm-4', false, false]]);
  });

  it('if a VM that is not listed as running is released and allocated anew, POST /reconcile waits a new grace period before releasing it', async () => {
    const { found, pass, remove, give } = await start();
    await found(WITHOUT_4);
    pass(GRACE * 1000);
    await remove('/ip/release/vm-4').expect(200);
    pass(1);
    await give({ network: 'default', vm_id: 'vm-4' });
    assert.deepEqual(await found(WITHOUT_4, WET), [['vm-4', false, false]]);
    pass(GRACE * 1000);
    assert.deepEqual(await found(WITHOUT_4, WET), [['vm-4', true, true]]);
  });

  it('POST /reconcile, which releases the allocations of vanished VMs, never releases an allocation that has no VM ID', async () => {
    const { found, post, pass, ips } = await start();
    await post('/allocations', { network: 'default' });
    for (let i = 0; i < 2; i++) {
      await found(ALL, { ...WET, force: true });
      pass(GRACE * 1000);
    }
    assert.deepEqual(await found(ALL, { ...WET, force: true }), []);
    assert.equal((await ips('')).length, 6);
  });
});

describe('POST /api/v1/reconcile in a scope', () => {
  it('POST /reconcile with vm_id_prefix looks for vanished VMs only among the VMs whose ID has that prefix', async () => {
    const { reconcile, give } = await start();
    await give({ network: 'default', vm_id: 'ct-1' });
    const answer = await reconcile(WITHOUT_4, { scope: { vm_id_prefix: 'vm-' } });
    assert.deepEqual([answer.checked, answer.missing.map(({ vm_id }) => vm_id)], [5, ['vm-4']]);
  });

  it('POST /reconcile with a tag compares only the allocations that have the tag with the list of running VMs', async () => {
    const { reconcile } = await start();
    const answer = await reconcile(['vm-0'], { scope: { tag: 'host-a' } });
    assert.deepEqual([answer.checked, answer.missing.map(({ vm_id }) => vm_id)], [2, ['vm-1']]);
    const both = await reconcile(['vm-2', 'vm-3'], { scope: { tag: 'host-b', vm_id_prefix: 'vm-' } });
    assert.deepEqual([both.checked, both.missing.map(({ vm_id }) => vm_id)], [3, ['vm-4']]);
  });

  it('POST /reconcile looks for vanished VMs only in the network that the request names, or in all networks if it names none', async () => {
    const { reconcile, add, give, api } = await start();
    await add('fd00::/64', { name: 'six' });
    for (const vm_id of ['vm-0', 'vm-9']) await give({ network: 'six', vm_id });
    const six = await reconcile(['vm-0'], { network: 'fd00::/64' });
    assert.deepEqual([six.checked, six.missing.map(({ vm_id }) => vm_id)], [2, ['vm-9']]);
    assert.deepEqual((await reconcile(WITHOUT_4)).checked, 7);
    const nowhere = await api.post('/api/v1/reconcile').send({ live: ALL, network: 'nowhere' });
    assertError(nowhere, 404, 'network_not_found');
  });
});

describe('POST /api/v1/reconcile with a list that looks incomplete', () => {
  it('POST /reconcile refuses an empty list of running VMs with 409, and does not flag any VM as missing', async () => {
    const { ask, found, pass } = await start();
    assertError(await ask([], WET), 409, 'unsafe_reconcile', 'live');
    pass(GRACE * 1000);
    assert.deepEqual(await found(WITHOUT_4, WET), [['vm-4', false, false]]);
  });

  it('if the list of running VMs lacks most known VMs, a dry run of POST /reconcile reports the list as unsafe and changes nothing', async () => {
    const { reconcile, found, pass } = await start();
    await found(WITHOUT_4);
    for (const [live, reason] of [
      [[], /^live is empty: .*"force":true/],
      [['vm-0', 'vm-3'], /^3 of 5 allocations are missing from live: .*"force":true/],
    ] as const) {
      const { unsafe = '', missing, ...counts } = await reconcile(live);
      assert.match(unsafe, reason);
      assert.deepEqual(counts, { dry_run: true, checked: 5, released: 0 });
      assert.deepEqual(
        missing.map(({ vm_id }) => vm_id),
        ALL.filter((vm) => !(live as readonly string[]).includes(vm)),
      );
    }
    pass(GRACE * 1000);
    const due = (await reconcile([])).missing.map((one) => [one.vm_id, one.due, one.released]);
    assert.deepEqual(due, [...WITHOUT_4.map((vm) => [vm, false, false]), ['vm-4', true, false]]);
    const wet = await found(['vm-0', 'vm-1', 'vm-2'], WET);
    assert.deepEqual(wet, [
      ['vm-3', false, false], // its grace period starts now
      ['vm-4', true, true], // the broken lists did not restart its grace period
    ]);
  });

  it('POST /reconcile does not report the list of running VMs as unsafe if it lacks only one of five known VMs, or if force is set', async () => {
    const { reconcile } = await start();
    assert.equal('unsafe' in (await reconcile(WITHOUT_4)), false);
    assert.equal('unsafe' in (await reconcile([], { force: true })), false);
  });

  it('POST /reconcile refuses a list of running VMs that lacks more than half of the known VMs, and says how many are missing', async () => {
    const { ask, found, remove } = await start();
    const details = assertError(await ask(['vm-0', 'vm-1'], WET), 409, 'unsafe_reconcile', 'live');
    assert.deepEqual([details.checked, details.missing], [5, 3]);
    assert.equal((await found(['vm-0', 'vm-1', 'vm-2'])).length, 2);
    await remove('/ip/release/vm-4').expect(200);
    assert.equal((await found(['vm-0', 'vm-1'])).length, 2, 'half is not more than half');
  });

  it("with force, POST /reconcile accepts an empty list of running VMs, and releases every VM's address after the grace period", async () => {
    const { found, holders, pass } = await start();
    assert.equal((await found([], { ...WET, force: true })).length, 5);
    assert.equal((await holders()).length, 5);
    pass(GRACE * 1000);
    assert.equal((await found([], { ...WET, force: true })).length, 5);
    assert.deepEqual(await holders(), []);
    assert.deepEqual(await found(['vm-0']), [], 'nothing is there, nothing is missing');
  });

  it('POST /reconcile refuses a request with an invalid field, and the error names the field', async () => {
    const { api } = await start();
    const bad: [body: object, field: string][] = [
      [{}, 'live'],
      [{ live: 'vm-1' }, 'live'],
      [{ live: [''] }, 'live'],
      [{ live: ['vm-1'], grace_seconds: -1 }, 'grace_seconds'],
      [{ live: ['vm-1'], dry_run: 'no' }, 'dry_run'],
      [{ live: ['vm-1'], scope: 'host-a' }, 'scope'],
    ];
    for (const [body, field] of bad) {
      assertError(await api.post('/api/v1/reconcile').send(body), 400, 'invalid_request', field);
    }
  });
});

describe('POST /api/v1/reconcile for one host', () => {
  const NOW_WET = { ...WET, grace_seconds: 0 };

  /** The five VMs without a host, and a1, a2 on h1; b1, b2 on h2; `leaving` and `arriving` migrate from and to h1. */
  async function startHosts() {
    const site = await start();
    const hosts = { a1: 'h1', a2: 'h1', b1: 'h2', b2: 'h2', leaving: 'h1', arriving: 'h2' };
    for (const [vm_id, host] of Object.entries(hosts)) await site.give({ network: 'default', vm_id, host });
    for (const [vm_id, host] of Object.entries({ leaving: 'h2', arriving: 'h1' })) {
      await site.api.post('/api/v1/ip/allocate').send({ vm_id, host, migrating: true }).expect(200);
    }
    const hosted = async () => (await site.holders()).filter((id) => !ALL.includes(id));
    return { ...site, hosted };
  }

  it('POST /reconcile for one host checks only the VMs on that host, and skips VMs that are migrating', async () => {
    const { reconcile, hosted } = await startHosts();
    const first = await reconcile(['a1'], { host: 'h1', ...NOW_WET });
    assert.deepEqual(
      { ...first, missing: first.missing.map(({ vm_id }) => vm_id) },
      { dry_run: false, checked: 2, missing: ['a2'], released: 0, without_host: 5 },
    );
    assert.equal((await reconcile(['a1'], { host: 'h1', ...NOW_WET })).released, 1);
    assert.deepEqual(await hosted(), ['a1', 'b1', 'b2', 'leaving', 'arriving']);
  });

  it('POST /reconcile for one host does not release a VM that was missing from that host but has since moved to another host', async () => {
    const { api, reconcile } = await startHosts();
    await reconcile(['a1'], { host: 'h1', ...NOW_WET });
    await api.post('/api/v1/vms/a2/move').send({ host: 'h2', force: true }).expect(200);
    assert.deepEqual((await reconcile(['a1'], { host: 'h1', ...NOW_WET })).missing, []);
  });

  it('without force, POST /reconcile refuses an empty list of running VMs unless the request names a host and sets allow_empty', async () => {
    const { ask, reconcile, hosted } = await startHosts();
    assertError(await ask([], { host: 'h1', ...NOW_WET }), 409, 'unsafe_reconcile', 'live');
    assertError(await ask([], { allow_empty: true, ...NOW_WET }), 409, 'unsafe_reconcile', 'live');
    assertError(await ask(['typo'], { host: 'h1', allow_empty: true, ...NOW_WET }), 409, 'unsafe_reconcile', 'live');
    for (const released of [0, 2]) {
      assert.equal((await reconcile([], { host: 'h1', allow_empty: true, ...NOW_WET })).released, released);
    }
    assert.deepEqual(await hosted(), ['b1', 'b2', 'leaving', 'arriving']);
  });

  it('POST /reconcile refuses an empty or null host field instead of treating it as "all hosts"', async () => {
    const { ask } = await startHosts();
    for (const host of ['', null, 'two words']) assertError(await ask(ALL, { host }), 400, 'invalid_request', 'host');
  });

  it('POST /reconcile for all hosts warns if the list of running VMs omits all VMs of one of the hosts', async () => {
    const { ask } = await startHosts();
    const warned = await ask([...ALL, 'a1', 'leaving']);
    assert.deepEqual((warned.body as ReconcileResponse).unlisted_hosts, ['h2']);
    assert.match(warned.get('Warning') ?? '', /no VM of the host h2/);
    const quiet = await ask([...ALL, 'a1', 'b1']);
    assert.deepEqual([(quiet.body as ReconcileResponse).unlisted_hosts, quiet.get('Warning')], [undefined, undefined]);
    assert.deepEqual(assertError(await ask(['a1'], WET), 409, 'unsafe_reconcile', 'live').unlisted_hosts, ['h2']);
  });
});

/** alder and birch are on kvm1, and cedar is on kvm2. The list of kvm1 has marked birch, whose grace period is over. */
async function startMarked() {
  const site = await start();
  await site.give({ network: 'default', vm_id: 'alder', host: 'kvm1' });
  await site.give({ network: 'default', vm_id: 'birch', host: 'kvm1', ttl: 86_400 });
  await site.give({ network: 'default', vm_id: 'cedar', host: 'kvm2' });
  await site.reconcile(['alder'], { host: 'kvm1' });
  site.pass(GRACE * 1000);
  const birch = async () => (await site.api.get('/api/v1/allocations?vm_id=birch')).body[0];
  return { ...site, birch, path: `/api/v1/allocations/${(await birch()).id}` };
}

describe('the mark of a leak', () => {
  type Steps = Record<string, (site: Awaited<ReturnType<typeof startMarked>>) => Promise<unknown>>;
  const SIGNS_OF_LIFE: Steps = {
    'a repeated allocation request': ({ post }) => post('/ip/allocate', { vm_id: 'birch' }),
    'a declaration of its NICs': ({ api }) =>
      api
        .put('/api/v1/vms/birch')
        .send({ nics: [{ name: 'eth0', networks: ['default'] }] })
        .expect(200),
    'a move': ({ post }) => post('/vms/birch/move', { host: 'kvm2', force: true }),
    'a move to the same host': ({ post }) => post('/vms/birch/move', { host: 'kvm1' }),
    'a renewal of its allocation': ({ api, path }) => api.post(`${path}/renew`).send({}).expect(200),
    'another host reports the VM as running': ({ reconcile }) => reconcile(['birch', 'cedar'], { host: 'kvm2' }),
    'another host reports the VM in an implausibly short list': ({ reconcile }) =>
      reconcile(['birch'], { host: 'kvm2' }),
  };
  const OTHERS: Steps = {
    'an edit of its description': ({ api, path }) => api.patch(path).send({ description: 'gone?' }).expect(200),
    'the VM is listed in a run for a different ID prefix': ({ reconcile }) =>
      reconcile(['birch', 'cedar'], { host: 'kvm2', scope: { vm_id_prefix: 'c' } }),
    'the VM is listed in a run for a different tag': ({ reconcile }) =>
      reconcile(['birch'], { host: 'kvm2', scope: { tag: 'web' } }),
  };
  for (const [name, step] of Object.entries({ ...SIGNS_OF_LIFE, ...OTHERS })) {
    const stays = name in OTHERS;
    it(`if a VM is flagged as missing from its host, then after ${name}, POST /reconcile ${stays ? 'still releases' : 'no longer releases'} the VM`, async () => {
      const site = await startMarked();
      await step(site);
      const { host, missing_since } = await site.birch();
      assert.equal(missing_since !== undefined, stays);
      assert.equal(host, name === 'a move' ? 'kvm2' : 'kvm1');
      assert.deepEqual(await site.found(['alder', 'cedar'], { host, ...WET }), [['birch', stays, stays]]);
    });
  }

  it('if a VM that is not listed as running gets an address in a second network, POST /reconcile postpones releasing its first address', async () => {
    const { add, give, reconcile, pass } = await startMarked();
    await add('fd00::/64', { name: 'six' });
    await give({ network: 'six', vm_id: 'birch', host: 'kvm1' });
    for (const released of [0, 2]) {
      assert.equal((await reconcile(['alder'], { host: 'kvm1', force: true, ...WET })).released, released);
      pass(GRACE * 1000);
    }
  });
});

describe('the warnings of POST /api/v1/reconcile', () => {
  it('POST /reconcile warns if VMs that are listed as running on one host are recorded in ippool under a different host', async () => {
    const { ask } = await startMarked();
    const answer = await ask(['alder', 'birch'], { host: 'kvm1.lab.test' });
    const [warning, ...others] = answer.body.warnings;
    assert.match(warning, /^The listed VMs alder, birch are recorded for the host kvm1, not for kvm1.lab.test/);
    assert.deepEqual([answer.get('Warning'), others], [`299 - "${warning}"`, []]);
  });

  it('when a host reports a VM as running, POST /reconcile does not warn of a host mismatch if the VM is migrating there or has no recorded host', async () => {
    const { post, reconcile } = await startMarked();
    await post('/ip/allocate', { vm_id: 'birch', host: 'kvm2', migrating: true });
    assert.equal((await reconcile(['birch', 'cedar', 'vm-0'], { host: 'kvm2' })).warnings, undefined);
  });

  it('POST /reconcile warns that nothing was compared if the request lists running VMs for a host that has no allocations', async () => {
    const { reconcile } = await startMarked();
    assert.match(String((await reconcile(['oak'], { host: 'kvm3' })).warnings), /^No allocation was compared/);
    assert.equal((await reconcile([], { host: 'kvm3', allow_empty: true })).warnings, undefined);
  });
});
