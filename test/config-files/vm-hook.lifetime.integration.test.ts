// When the hook releases without a `destroy`. test/faults/guests mixes these steps, and test/libvirt/wrapper takes them with real daemons.
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { Service } from '../faults/hook/service.ts';
import { MACHINE } from '../faults/hook/site.ts';
import { previousRelease } from '../support/programs/releases.ts';
import { missingProgram, missingTools } from '../support/programs/tools.ts';
import { type Env, HOOK, ipIn, runHook } from './hook-run.ts';
import { UUID } from './hook-site.ts';

const XML = `<domain>\n<uuid>${UUID}</uuid>\n<interface><mac address='52:54:00:00:15:01'/></interface></domain>\n`;

async function makeSite(t: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-lifetime-'));
  const service = new Service({ cidr: '10.0.2.0/29', strategy: 'lowest' });
  await service.open();
  t.after(() => {
    service.close();
    rmSync(folder, { recursive: true });
  });

  const definition = join(folder, 'qemu/ledger.xml');
  mkdirSync(join(folder, 'qemu'));
  let boots = 0;
  const attempt = (words: string, more: Env = {}) => {
    service.pass(1000);
    const machine = { HOOK, MACHINE: join(folder, `boot-${boots}`), IPPOOL_DOMAIN_DIR: join(folder, 'qemu') };
    const env = { ...machine, IPPOOL_HYPERVISOR: 'hv1', ...more };
    return runHook({ folder, url: service.url, seconds: '100', env, stdin: XML, wrapper: MACHINE }, words.split(' '));
  };
  const hook = async (words: string, more?: Env) => {
    const { code, stdout, stderr } = await attempt(words, more);
    assert.deepEqual([code, stderr], [0, ''], words);
    return ipIn(stdout);
  };
  const start = async (more?: Env) => {
    for (const operation of ['prepare', 'started']) await hook(`ledger ${operation} begin -`, more);
  };

  return {
    folder,
    service,
    attempt,
    hook,
    start,
    stop: (reason = 'shutdown', more?: Env) => hook(`ledger release end ${reason}`, more),
    wake: () => hook('ledger restore begin -').then(() => start()),
    define: () => writeFileSync(definition, XML),
    undefine: () => rmSync(definition),
    reboot: () => boots++,
    /** The addresses of the domain. */
    ips: async () => (await Array.fromAsync(service.client.allocations.list({ vm_id: UUID }))).map(({ ip }) => ip),
    responses: () => readdirSync(join(folder, 'run'), { recursive: true }).filter((name) => name.endsWith('.json')),
  };
}

describe('when vm-hook.sh releases an address', { skip: missingTools({ curl: 'curl' }) }, () => {
  it('a stop leaves the address that a user has allocated, with its description and its saved response', async (t) => {
    const { service, start, stop, hook, ips, responses } = await makeSite(t);
    await service.client.allocations.create({ vm_id: UUID, network: 'default', ip: '10.0.2.5', description: 'static' });
    await start();
    await stop();

    const [{ ip, description }] = await Array.fromAsync(service.client.allocations.list());
    assert.deepEqual([ip, description, responses().length], ['10.0.2.5', 'static', 1]);
    await hook(`destroy ${UUID}`);
    assert.deepEqual([await ips(), responses()], [[], []]);
  });

  it("a user who asks for the hook's address by name keeps it beyond the stop", async (t) => {
    const { service, start, stop, ips } = await makeSite(t);
    const onStop = { IPPOOL_RELEASE: 'stop' };
    await start(onStop);
    await service.client.allocations.create({ vm_id: UUID, network: 'default', ip: '10.0.2.2' });
    await stop('shutdown', onStop);
    assert.deepEqual(await ips(), ['10.0.2.2']);
  });

  it("an address that has come back after a loss is still the hook's to release", async (t) => {
    const { service, start, stop, hook, ips } = await makeSite(t);
    await start();
    await service.restartWith([]);
    await hook('offer');
    assert.deepEqual(await ips(), ['10.0.2.2']);
    await stop();
    assert.deepEqual(await ips(), []);
  });

  it("no other VM gets a saved guest's address, even in a full network", async (t) => {
    const { start, stop, wake, hook, attempt, reboot, ips } = await makeSite(t);
    await start();
    await stop('saved');
    reboot();
    for (const vm of ['a', 'b', 'c', 'd']) await hook(`start ${vm}`);

    assert.match((await attempt('start e')).stderr, /is full/);
    await wake();
    assert.deepEqual(await ips(), ['10.0.2.2']);
  });

  it('a guest that was saved without a reason wakes with its address, or not at all', async (t) => {
    const { start, stop, wake, hook, attempt, ips } = await makeSite(t);
    await hook('start first');
    await start();
    await stop('-');
    await hook('destroy first');
    await wake();
    assert.deepEqual(await ips(), ['10.0.2.3']);

    await stop('-');
    for (const vm of ['a', 'b']) await hook(`start ${vm}`);
    await hook('ledger restore begin -');
    const { code, stderr } = await attempt('ledger prepare begin -');
    assert.deepEqual([code, await ips()], [1, []]);
    assert.match(stderr, /cannot wake.*10\.0\.2\.3.*Discard its saved state/);

    await stop('failed');
    await start();
    assert.deepEqual(await ips(), ['10.0.2.4']);
  });

  it('a floating address does not let a guest wake with another fixed one', async (t) => {
    const { service, start, stop, hook, attempt } = await makeSite(t);
    await start();
    await service.client.allocations.create({
      vm_id: UUID,
      network: 'default',
      nic: 'vip',
      ip: '10.0.2.6',
      floating: true,
    });
    await stop('-');
    await service.client.allocations.create({ vm_id: 'other', network: 'default', ip: '10.0.2.2' });

    await hook('ledger restore begin -');
    assert.match((await attempt('ledger prepare begin -')).stderr, /cannot wake/);
  });

  it("a failure of libvirt's last call for a start reaches neither libvirt nor the domain's record", async (t) => {
    const { service, start, stop, attempt, define } = await makeSite(t);
    const hv2 = { IPPOOL_HYPERVISOR: 'hv2' };
    define();
    await start();
    await stop();

    await attempt('ledger prepare begin -', hv2);
    service.isDown = true;
    assert.equal((await attempt('ledger started begin -', hv2)).code, 0);
    service.isDown = false;

    await stop('saved', hv2);
    const [{ ip, host }] = await Array.fromAsync(service.client.allocations.list());
    assert.deepEqual([ip, host], ['10.0.2.2', 'hv2']);
  });

  it('nothing is released while the definitions cannot be read', async (t) => {
    const { folder, start, stop, hook, define, undefine, ips } = await makeSite(t);
    define();
    await start();
    await stop('shutdown', { IPPOOL_DOMAIN_DIR: 'qemu' });
    await hook('offer', { IPPOOL_DOMAIN_DIR: '/nowhere' });
    symlinkSync('vanished', join(folder, 'qemu/a.xml'));
    await hook('offer');
    assert.deepEqual(await ips(), ['10.0.2.2']);

    rmSync(join(folder, 'qemu/a.xml'));
    undefine();
    await hook('offer');
    assert.deepEqual(await ips(), []);
  });

  it('a domain that stops while releases are off keeps its address', async (t) => {
    const { start, stop, hook, define, undefine, ips } = await makeSite(t);
    define();
    await start();
    await stop('shutdown', { IPPOOL_RELEASE: 'never' });
    undefine();
    await hook('offer');
    assert.deepEqual(await ips(), ['10.0.2.2']);
  });

  it('an undefined domain is released although a call with another URL has noticed it', async (t) => {
    const { service, start, stop, attempt, define, undefine, ips } = await makeSite(t);
    define();
    await start();
    await stop();
    undefine();
    await attempt('offer', { IPPOOL_URL: service.url.replace('127.0.0.1', 'localhost') });
    await attempt('offer');
    assert.deepEqual(await ips(), []);
  });

  it('the stop of an ID with a slash stops no other VM', async (t) => {
    const { hook, attempt } = await makeSite(t);
    await hook('start 100');
    await hook('stop pool/100');
    assert.equal((await attempt('start 100', { IPPOOL_HYPERVISOR: 'hv2' })).code, 1);
  });

  it("a clone of a host's disk releases none of the original's guests", async (t) => {
    const { folder, start, hook, reboot, ips } = await makeSite(t);
    await start();
    // Each machine's states have its ID in their name.
    const states = join(folder, 'run/hv1');
    for (const name of readdirSync(states).filter((each) => each.startsWith('.vms,'))) {
      renameSync(join(states, name), join(states, name.replace(/,[^,]*,/, ',original,')));
    }

    reboot();
    await hook('start other');
    assert.deepEqual(await ips(), ['10.0.2.2']);
  });

  it('after a reboot, a VM keeps its address and may start elsewhere, even if stops release', async (t) => {
    const { hook, attempt, reboot } = await makeSite(t);
    const onStop = { IPPOOL_RELEASE: 'stop' };
    const hv2 = { IPPOOL_HYPERVISOR: 'hv2' };
    await hook('start first', onStop);
    const ip = await hook('start web', onStop);
    await hook('destroy first', onStop);
    assert.equal((await attempt('start web', hv2)).code, 1);

    reboot();
    await hook('offer', onStop);
    assert.equal(await hook('start web', hv2), ip);
  });

  it('the states that 3.0.0 has kept still end the domains of an earlier boot, and the undefined ones', async (t) => {
    const { folder, service, hook } = await makeSite(t);
    const kept = await hook('start web');
    for (const vm of ['crashed', 'undefined']) await hook(`start ${vm}`);
    const states = join(folder, 'run/hv1');
    const [, machine] = readdirSync(states)
      .find((name) => name.startsWith('.vms,'))
      .split(',');
    const fixture = new URL('../compatibility/hook/fixture-v3.0.0-states/', import.meta.url);
    for (const name of readdirSync(states)) {
      if (name.startsWith('.vms,')) rmSync(join(states, name), { recursive: true });
    }
    for (const name of readdirSync(fixture)) {
      cpSync(new URL(name, fixture), join(states, name.replace('MACHINE', machine)), { recursive: true });
    }

    await hook('offer');
    assert.equal(await hook('start web', { IPPOOL_HYPERVISOR: 'hv2' }), kept);
    assert.equal((await Array.fromAsync(service.client.allocations.list())).length, 1);
  });

  it("a hook's address gets no lease from its pool", async (t) => {
    const { service, hook } = await makeSite(t);
    const pools = [{ name: 'default', range: '10.0.2.2-10.0.2.6', ttl: 60 }];
    await service.client.networks.update('default', { pools });
    await hook('start web');
    await service.client.ip.allocate({ vm_id: 'plain' });

    service.pass(120_000);
    const all = await Array.fromAsync(service.client.allocations.list());
    assert.deepEqual(
      all.map(({ vm_id }) => vm_id),
      ['web'],
    );
  });

  it("no VM gets the address from which a host's hook calls, and plain requests keep none back", async (t) => {
    const { service, hook } = await makeSite(t);
    const network = {
      cidr: '127.0.0.0/29',
      name: 'own',
      special: true,
      ranges: ['127.0.0.1-127.0.0.6'],
      strategy: 'lowest',
    };
    await service.client.networks.add(network);
    assert.equal((await service.client.ip.allocate({ vm_id: 'plain', network: 'own' })).ip, '127.0.0.1');
    await service.client.ip.release('plain');

    assert.equal(await hook('start web', { IPPOOL_VM_NETWORK: 'own' }), '127.0.0.2');
  });
});

describe('a domain that runs during the upgrade from 2.0.0', { skip: missingProgram(previousRelease) }, () => {
  /** Returns a site as 2.0.0 has left it: its service has marked no address. */
  async function upgradedSite(t: TestContext) {
    const site = await makeSite(t);
    const former = { HOOK: previousRelease('config/vm-hook.sh') };
    await site.start(former);
    const [{ id }] = await Array.fromAsync(site.service.client.allocations.list());
    await site.service.client.allocations.update(id, { labels: { 'ippool/hook': '' } });
    return { ...site, former };
  }

  it('releases its address at its end', async (t) => {
    const { stop, ips } = await upgradedSite(t);
    await stop();
    assert.deepEqual(await ips(), []);
  });

  it('keeps its address through a stop, a reboot, and a loss, until it is undefined', async (t) => {
    const { service, define, undefine, stop, start, hook, reboot, ips } = await upgradedSite(t);
    define();
    await stop();
    reboot();
    await service.restartWith([]);
    await hook('offer');
    assert.deepEqual(await ips(), ['10.0.2.2']);

    await start();
    await stop();
    undefine();
    await hook('offer');
    assert.deepEqual(await ips(), []);
  });

  it('releases its address if a reboot ends it', async (t) => {
    const { hook, reboot, ips } = await upgradedSite(t);
    await hook('other migrate begin -');
    reboot();
    await hook('offer');
    assert.deepEqual(await ips(), []);
  });

  it("releases its address with the host's next call if the host keeps the former hook", async (t) => {
    const { attempt, hook, former, ips } = await upgradedSite(t);
    assert.equal((await attempt('ledger release end -', former)).code, 0);
    await hook('offer', { ...former, IPPOOL_RELEASE: 'stop' });
    assert.deepEqual(await ips(), []);
  });

  it('the former hook no longer releases what a user has allocated', async (t) => {
    const { service, start, attempt, hook, ips } = await makeSite(t);
    const former = { HOOK: previousRelease('config/vm-hook.sh') };
    await service.client.allocations.create({ vm_id: UUID, network: 'default', ip: '10.0.2.5' });
    await start(former);
    assert.equal((await attempt('ledger release end -', former)).code, 0);
    await hook('offer', { ...former, IPPOOL_RELEASE: 'stop' });
    assert.deepEqual(await ips(), ['10.0.2.5']);
  });
});
