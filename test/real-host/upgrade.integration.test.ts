// Upgrades running sites of the previous release as the manual says, and starts VMs between the steps. It runs only at full size.
// In each suite, a test continues from the one before.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { after, before, describe, it } from 'node:test';
import {
  INSTALL_LEAK_TIMER,
  INSTALL_OFFER_TIMER,
  INSTALL_WRAPPER,
  SETTINGS_FILE,
  WRITE_SETTINGS,
} from '../docs/pasted-blocks.ts';
import { mac } from '../libvirt/checks.ts';
import { sharedPackage } from '../package/shared.ts';
import { LIMIT_MS } from '../support/limit.ts';
import { shellBlocks } from '../support/page.ts';
import { cached } from '../support/programs/cache.ts';
import { previousRelease } from '../support/programs/releases.ts';
import { missingProgram } from '../support/programs/tools.ts';
import { IS_FULL_SIZE } from '../support/size.ts';
import { missingDockerHost } from './docker/engine.ts';
import { Site } from './docker/site.ts';
import { missingRealHost, RealHost } from './host.ts';
import { joinBridges, lanFiles, startGuest, startStaticGuest } from './lan.ts';
import { complaints, define, lease, scriptBelow } from './libvirt.ts';
import { previousPackage } from './previous-package.ts';

/** Lets cron run each timer now, and prints what they have logged. With -N, cron ends after one job, so it gets one file at a time. */
const RUN_TIMERS = `mkdir -p timers; mv /etc/cron.d/* timers
  journalctl --sync; rm -f cursor; journalctl --lines 1 --cursor-file cursor >/dev/null
  for timer in timers/*; do cp -p $timer /etc/cron.d; /srv/cron/usr/sbin/cron -f -N; rm /etc/cron.d/*; done
  mv timers/* /etc/cron.d
  journalctl --sync; journalctl --cursor-file cursor --identifier ippool --output cat _TRANSPORT=syslog`;

if (IS_FULL_SIZE) {
  const skip = missingRealHost() || missingProgram(() => [cached('real-host-cron'), previousRelease()]);
  describe(
    "the previous release's package, with an agent on hv1, and the wrapper and timers on hv2",
    { skip },
    testPackage,
  );
  describe("the previous release's container from the README", { skip: missingDockerHost() }, testContainer);
}

function testPackage(): void {
  const GUESTS = { web1: '10.1.0.100', db1: '10.1.0.101' };
  /** The expected address of each VM. */
  const addresses: Record<string, string> = { ...GUESTS };
  let hv1: RealHost;
  let hv2: RealHost;
  let deb: string;
  let lastVm = 0;

  before(async () => {
    deb = await sharedPackage();
    const files = {
      'old.deb': await previousPackage(),
      'new.deb': deb,
      cron: cached('real-host-cron'),
      ...lanFiles(),
    };
    hv1 = await RealHost.make(files, 'hv1');
    hv2 = await RealHost.make(files, 'hv2');
    const lan = await joinBridges(hv1, hv2);
    await lan.stopDhcp();
    for (const host of [hv1, hv2]) {
      await host.run(`echo 'APT::Get::Assume-Yes "true";' > /etc/apt/apt.conf.d/yes; apt install /srv/old.deb`);
    }
    await setUpServer();
    await setUpHook();
    await startGuest(hv1, 'web1', mac(91));
    await startStaticGuest(hv2, 'db1', mac(92), GUESTS.db1);
    for (const ip of Object.values(GUESTS)) await hv1.until(`ping -c 1 ${ip}`, 3 * LIMIT_MS);
  });
  after(() => Promise.all([hv1?.stop(), hv2?.stop()]));

  /** Both hosts take their addresses from one network. */
  async function setUpServer(): Promise<void> {
    await hv1.run('ippool setup libvirt --bridge br0 --range 10.1.0.100-10.1.0.199 --no-sweep');
    await hv1.run('ippool setup server');
  }

  async function setUpHook(): Promise<void> {
    const token = (await hv1.run('ippool token create hv2 --role allocator --own --quiet')).trim();
    await hv2.write('/etc/ippool-ca.pem', await hv1.run('cat /etc/ippool/server-ca.pem'));
    // Without a grace period, the leak timer would release a VM that it wrongly misses during the test.
    await hv2.run(`cp -r /srv/cron/etc/pam.d /etc; mkdir -p /var/spool/cron/crontabs; rm -f /etc/cron.d/*
      cd /usr/lib/ippool\n${WRITE_SETTINGS}
      sed -i -e 's|URL=.*|URL=https://hv1:8080|' -e 's|TOKEN=|&${token}|' -e 's|CACERT=|&/etc/ippool-ca.pem|' \\
        -e 's|NETWORK=.*|NETWORK=10.1.0.0/24|' ${SETTINGS_FILE}
      echo export IPPOOL_GRACE_SECONDS=0 >> ${SETTINGS_FILE}
      ${INSTALL_WRAPPER}${INSTALL_OFFER_TIMER}${INSTALL_LEAK_TIMER}`);
  }

  async function allocations(): Promise<Record<string, string>> {
    const list = JSON.parse(await hv1.run('ippool list --json')) as { hostname: string; ip: string }[];
    return Object.fromEntries(list.map(({ hostname, ip }) => [hostname, ip]));
  }

  /** Starts a new VM on each host, and restarts the VMs from the step before. */
  async function startVms(): Promise<void> {
    for (const host of [hv1, hv2]) {
      const old = lastVm - 1;
      const fresh = ++lastVm;
      addresses[`vm${fresh}`] = `10.1.0.${101 + fresh}`;
      await define(host, fresh, 'bridge', 'br0');
      if (old > 0) await host.run(`virsh destroy vm${old}`);
      // The new VM comes first, so that it could take the stopped VM's address.
      for (const number of old > 0 ? [fresh, old] : [fresh]) {
        await host.run(`virsh start --paused vm${number}`);
        if (host === hv1) assert.equal(await lease(host, number, 'br0'), addresses[`vm${number}`]);
      }
    }
  }

  /** VMs must start, no address may change, and nothing may raise an alarm. */
  async function assertSiteWorks(): Promise<void> {
    await startVms();
    const timers = (await hv2.run(RUN_TIMERS)) + (await hv2.run(RUN_TIMERS));
    const { code, stdout } = await hv1.attempt('ippool status --check 2>&1');
    assert.deepEqual(
      { timers, check: [code, stdout], doctor: await complaints(hv1), addresses: await allocations() },
      { timers: '', check: [0, ''], doctor: '', addresses },
    );
    for (const ip of Object.values(GUESTS)) await hv1.until(`ping -c 1 ${ip}`);
  }

  const [INSTALL] = scriptBelow('One node', 'docs/operate/upgrade.md').split('\n');
  const upgrade = (host: RealHost) =>
    host.run(`ln -s /srv/new.deb ${basename(deb)}; ${INSTALL.replace(/ippool_\S+/, basename(deb))}`, 5 * LIMIT_MS);

  it('before the upgrade, VMs start, and a backup succeeds', async () => {
    await assertSiteWorks();
    await hv1.run('ippool backup ippool.backup.gz');
  });

  it("apt upgrades the service and the agent, and hv2's scripts keep working", async () => {
    await upgrade(hv1);
    for (const unit of ['ippool', 'ippool-agent']) {
      assert.equal(await hv1.run(`readlink /proc/$(systemctl show -P MainPID ${unit})/exe`), '/usr/lib/ippool/node\n');
    }
    assert.equal(await hv1.run('ippool status --check 2>&1'), '');
    await assertSiteWorks();
  });

  it("hv2's new package replaces libvirt's copy of the hook, and the timers keep working", async () => {
    await upgrade(hv2);
    await hv2.run(`cd /usr/lib/ippool
      cmp config/vm-hook.sh /etc/libvirt/hooks/vm-hook.sh; cmp config/libvirt/wrapper.sh /etc/libvirt/hooks/qemu
      config/hook-host.sh offer`);
    await assertSiteWorks();
  });

  it('both hosts bring back their addresses after a restore of the backup from before the upgrade', async () => {
    await hv1.run(`systemctl stop ippool
      ippool restore ippool.backup.gz --data /var/lib/ippool --replace
      chown -R --reference=/var/lib/ippool/ /var/lib/ippool/; systemctl start ippool`);
    // An offer brings back lost addresses only after the agent has been heard. On a site, the timer repeats it every minute.
    await hv1.until('ippool status --check | grep offers_awaited');
    await hv2.run(RUN_TIMERS);
    await hv1.until('ippool status --check');
    assert.deepEqual(await allocations(), addresses);
  });
}

function testContainer(): void {
  const PAGE = 'docs/operate/container.md';
  const [[BACK_UP], [[BUILD, ...REPLACE]]] = ['## Back up', '## Upgrade'].map((heading) => shellBlocks(PAGE, heading));
  /** The VMs start with the hook in this folder. The site's own clone builds the new image. */
  const FIRST_CLONE = '/root/first-clone';
  const HOOK_START = /^vars=.*/m;
  const addresses: Record<string, string> = {};
  let readme: string;
  let site: Site;
  let step = 0;

  before(async () => {
    readme = readFileSync(previousRelease('README.md'), 'utf8').replaceAll(/ \\\n */g, ' ');
    site = await Site.make();
    await site.reset();
    await site.checkOut('previous');
    await site.run(...readme.match(/^docker (?:build|run) .*/gm)!, `cp -a . ${FIRST_CLONE}`);
    await site.untilReady(8080);
  });
  after(() => site?.stop());

  /** Returns the first line of the previous release's README that matches, for another VM. */
  const fromReadme = (pattern: RegExp, vm = '') => pattern.exec(readme)![0].replace(/vm-\d/, vm);
  const hook = (line: string) => site.run(`cd ${FIRST_CLONE}`, line);

  async function start(vm: string): Promise<void> {
    const output = await (vm.startsWith('curl')
      ? site.run(fromReadme(/^curl .*\/allocate$/m, vm))
      : hook(fromReadme(HOOK_START, vm)));
    const [ip] = /172\.16\.0\.\d+/.exec(output) ?? assert.fail(output);
    addresses[vm] ??= ip;
    assert.equal(ip, addresses[vm], vm);
  }

  /** Starts two new VMs, and all the others again. */
  async function assertSiteWorks(): Promise<void> {
    step++;
    for (const vm of [`curl-${step}`, `hook-${step}`, ...Object.keys(addresses)]) await start(vm);
    await site.assertPool(addresses);
    assert.equal(await site.run('docker exec ippool ippool status --check 2>&1'), '');
    // The test host keeps Docker's volumes in memory.
    const doctor = await complaints(site.host, 'ippool() { docker exec ippool ippool "$@"; }');
    assert.match(doctor, /^(?:Data folder: .* is in memory .*)?$/);
  }

  it('before the upgrade, VMs start with curl and the hook, and a backup succeeds', async () => {
    await assertSiteWorks();
    await site.run(...BACK_UP);
  });

  it('VMs start while a second clone builds the new image', async () => {
    await site.checkOut('current');
    await site.run(BUILD);
    await assertSiteWorks();
  });

  it('VMs start with the new container and the hook of the previous release', async () => {
    await site.run(...REPLACE);
    await site.untilReady(8080);
    await assertSiteWorks();
  });

  it('VMs start with the new hook, which offers the responses of the old one', async () => {
    await site.run(`cp -a config ${FIRST_CLONE}`);
    assert.match(await hook('config/vm-hook.sh offer'), new RegExp(`: ${step}$`, 'm'));
    await assertSiteWorks();
  });

  it("the README's commands release the VMs from before the upgrade", async () => {
    await site.run(fromReadme(/^curl -X DELETE.*/m, 'curl-1'));
    await hook(fromReadme(/^config\/vm-hook\.sh destroy.*/m, 'hook-1'));
    delete addresses['curl-1'];
    delete addresses['hook-1'];
    await assertSiteWorks();
  });
}
