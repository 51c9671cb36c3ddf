import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import * as fs from 'node:fs';
import { basename, join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { missingTools } from '../support/programs/tools.ts';
import { type Env, HOOK, runHook } from './hook-run.ts';
import { makeSite, UUID } from './hook-site.ts';

type Site = Awaited<ReturnType<typeof makeSite>>;

const BOOT_ID = '/proc/sys/kernel/random/boot_id';
const skip = missingTools({ curl: 'curl' });

/** Installs a fixture as the folder of the site's URL. @param host the name of the host's folder */
function install(site: Site, fixture: string, host: string): void {
  const from = new URL(`../compatibility/hook/${fixture}`, import.meta.url);
  fs.cpSync(from, join(site.runDir, host, encodeURIComponent(site.url)), { recursive: true });
}

/** Gives the hook a boot ID, and folders in place of /run, /var/lib, and the others in which it may keep its files. */
async function makeMachine(t: TestContext) {
  const site = await makeSite(t);
  const root = join(site.folder, 'machine');
  const mounts = ['/run', '/var/lib', '/var/tmp', '/dev/shm'].map((path) => `mount -n --bind ${root}${path} ${path}`);
  const wrapper = join(site.folder, 'on-machine');
  const script = [...mounts, `mount -n --bind ${root}/boot_id ${BOOT_ID}`, 'eval "${SETUP:-}"', 'exec "$0" "$@"'];
  fs.writeFileSync(
    wrapper,
    `#!/bin/sh\nexec unshare --map-root-user --mount sh -ec '${script.join('; ')}' "$HOOK" "$@"\n`,
    {
      mode: 0o755,
    },
  );

  const reboot = () => {
    for (const path of ['run', 'dev/shm']) fs.rmSync(join(root, path), { recursive: true, force: true });
    for (const path of ['run', 'dev/shm', 'var/lib', 'var/tmp', 'home']) {
      fs.mkdirSync(join(root, path), { recursive: true });
    }
    fs.writeFileSync(join(root, 'boot_id'), `${randomUUID()}\n`);
  };
  reboot();

  const attempt = (words: string, more: Env = {}) => {
    const env = { HOOK, IPPOOL_HYPERVISOR: 'hv1', IPPOOL_RUN_DIR: '', ...more };
    return runHook({ folder: site.folder, url: site.url, seconds: '100', wrapper, env }, words.split(' '));
  };
  return {
    site,
    root,
    reboot,
    attempt,
    async hook(words: string, more?: Env) {
      const { code, stderr } = await attempt(words, more);
      assert.deepEqual([code, stderr], [0, ''], words);
    },
    /** Returns the folder and the VM of each response. */
    responses: () =>
      fs
        .readdirSync(root, { recursive: true, encoding: 'utf8' })
        .filter((path) => path.endsWith('.json'))
        .map((path) => `/${path.split('/hv1')[0]} ${basename(path).split(',')[0]}`)
        .sort(),
  };
}

describe('the default folder of config/vm-hook.sh', { skip }, () => {
  it("a stopped VM's address comes back after a reboot and a loss, unless a stop releases it", async (t) => {
    const { site, hook, reboot } = await makeMachine(t);
    await hook('start stopped');
    await hook('start crashed', { IPPOOL_RELEASE: 'stop' });
    reboot();
    // The pool still records the crashed VM, which must not get a response for this boot.
    await hook('offer');

    await site.loseData();
    await hook('offer');
    assert.deepEqual(await site.pool(), ['172.16.0.2 stopped hv1']);
  });

  it('a user who cannot write to /var/lib gets a folder at home, or else in /var/tmp or /dev/shm', async (t) => {
    const { root, hook, responses } = await makeMachine(t);
    const SETUP = 'mount -n -t tmpfs -o ro none /var/lib';
    await hook('start a', { SETUP, HOME: join(root, 'home') });
    await hook('start b', { SETUP, HOME: '/nonexistent', IPPOOL_HYPERVISOR: 'hv1b' });
    await hook('start c', {
      SETUP: `${SETUP}; mount -n -t tmpfs -o ro none /var/tmp`,
      HOME: '/nonexistent',
      IPPOOL_HYPERVISOR: 'hv1c',
    });
    assert.deepEqual(responses(), [
      '/dev/shm/ippool-vm-hook-0 c',
      '/home/.ippool-hook a',
      '/var/tmp/ippool-vm-hook-0 b',
    ]);
  });

  it('"offer" fails if only the default folder has responses, and its command takes them over', async (t) => {
    const { site, root, hook, attempt } = await makeMachine(t);
    await hook('start web');
    await site.loseData();

    site.calls.length = 0;
    const other = { IPPOOL_RUN_DIR: site.runDir };
    const { code, stderr } = await attempt('offer', other);
    assert.deepEqual([code, site.calls], [1, []]);

    const [, cwd, command] = /In (\S+), run:\n(.*)/.exec(stderr);
    execSync(command.replaceAll('/var/lib', `${root}/var/lib`), { cwd });
    await hook('offer', other);
    assert.deepEqual(await site.pool(), ['172.16.0.2 web hv1']);
  });

  for (const [folder, IPPOOL_RUN_DIR] of [
    ['/run/ippool-vm-hook', ''],
    ['/run/ippool-vm-hook', '/run/ippool-vm-hook'],
    ['/dev/shm/ippool-vm-hook-0', ''],
  ]) {
    it(`a start takes over what 1.2.0 has saved in ${folder}${IPPOOL_RUN_DIR && ', which the settings file names'}`, async (t) => {
      const { site, root, hook, reboot, responses } = await makeMachine(t);
      const env = { IPPOOL_RUN_DIR };
      const boot = fs.readFileSync(join(root, 'boot_id'), 'utf8').trim();
      const name = 'web,27586219.json';
      const saved = join(root, folder, `hv1@${boot}`, encodeURIComponent(site.url), name);
      fs.cpSync(new URL(`../compatibility/hook/fixture-v1.2.0/${name}`, import.meta.url), saved);
      const [original] = responses();

      // An offer leaves the original, because the host's other calls may still use an older copy of the hook.
      for (let round = 0; round < 2; round++) await hook('offer', env);
      assert.deepEqual(responses(), [original, '/var/lib/ippool-vm-hook web']);
      await hook('start new', env);
      assert.deepEqual(responses(), ['/var/lib/ippool-vm-hook new', '/var/lib/ippool-vm-hook web']);

      const before = await site.pool();
      reboot();
      await site.loseData();
      await hook('offer', env);
      assert.deepEqual(await site.pool(), before);
    });
  }
});

describe('the files of earlier releases of config/vm-hook.sh', { skip }, () => {
  const RECORDED = [
    '172.16.0.3 web 52:54:00:00:00:01 web-1 hv1',
    '172.16.0.4 web eth1 hv1',
    `172.16.0.5 ${UUID} hv1`,
    `fd00:9::1 ${UUID} hv1`,
  ];

  for (const fixture of ['fixture-v1', 'fixture-v1.2.0']) {
    it(`the hook offers, splits, and removes the files of ${fixture}, unless they are from an earlier boot`, async (t) => {
      const site = await makeSite(t);
      await site.client().networks.add({ name: 'six', cidr: 'fd00:9::/64' });
      install(site, fixture, `hv1@${UUID}`);
      await site.hook('offer');
      assert.deepEqual(await site.pool(), []);

      fs.rmSync(site.runDir, { recursive: true });
      install(site, fixture, `hv1@${fs.readFileSync(BOOT_ID, 'utf8').trim()}`);
      const resultsIn = (file: string) => JSON.parse(fs.readFileSync(file, 'utf8')).results;
      const original = site.files('.json').flatMap(resultsIn);
      await site.hook('start web');
      assert.deepEqual(await site.pool(), RECORDED);
      assert.deepEqual(site.names(), [`${UUID},172.16.0.5`, `${UUID},fd00:9::1`, 'web,172.16.0.3', 'web,172.16.0.4']);
      assert.equal(site.files('.json').flatMap(resultsIn).length, original.length);

      for (const vm of ['web', UUID]) await site.hook(`destroy ${vm}`);
      assert.deepEqual(site.names(), []);
    });
  }

  it('the hook reads a folder of 2.0.0, with a VRF, a copy, a marker, and the response of another boot', async (t) => {
    const site = await makeSite(t);
    await site.client().networks.add({ name: 'six', cidr: 'fd00:9::/64' });
    await site.client().networks.add({ name: 'lab', cidr: '10.7.0.0/24', vrf: 'blue' });
    install(site, 'fixture-v2.0.0', 'hv1');

    await site.hook('offer');
    assert.deepEqual(await site.pool(), ['10.7.0.1 blue hv1', ...RECORDED, '172.16.0.7 copied hv1'].sort());
    assert.doesNotMatch(site.names().join(), /gone|short/);
  });
});

describe("the copies of ippool's records in the folder of config/vm-hook.sh", { skip }, () => {
  for (const command of ['offer', 'start web']) {
    it(`"${command}" saves the addresses of guests that were there before the hook`, async (t) => {
      const site = await makeSite(t);
      const { ip, allocations } = site.client();
      await ip.allocate({ vm_id: 'old', host: 'hv1' });
      await ip.allocate({ vm_id: 'elsewhere', host: 'hv2' });
      await ip.allocate({ vm_id: 'of-vm-run', host: 'hv1', lifetime: 'run' });
      await allocations.create({
        network: 'default',
        vm_id: 'old',
        nic: 'vip',
        ip: '172.16.0.99',
        floating: true,
        host: 'hv1',
      });

      await site.hook(command);
      assert.deepEqual(
        site.names().filter((name) => !name.startsWith('web')),
        ['old,172.16.0.2,copy'],
      );
    });
  }

  it("after a VM's address is replaced and the data is lost, no new VM gets either address", async (t) => {
    const site = await makeSite(t);
    await site.hook('start web');
    await site.client().vms.replaceAddresses('web', { ips: ['172.16.0.3'] });
    await site.hook('offer');
    assert.deepEqual(site.names(), ['web,172.16.0.2', 'web,172.16.0.3,copy']);

    await site.loseData();
    await site.client().networks.update('default', { strategy: 'lowest' });
    assert.match((await site.attempt('start new')).stdout, /^IP='172\.16\.0\.4'/);
  });

  it('a copy goes when its address is released by hand', async (t) => {
    const site = await makeSite(t);
    await site.client().ip.allocate({ vm_id: 'old', host: 'hv1' });
    await site.hook('offer');
    await site.client().ip.release('old');
    await site.hook('offer');
    assert.deepEqual([await site.pool(), site.names()], [[], []]);
  });
});
