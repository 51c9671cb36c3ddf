// Upgrades running sites from 1.2.0 with the commands of CHANGELOG.md, and starts VMs between the steps. It runs only at full size.
// In each suite, a test continues from the one before.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { formerBlocks, SETTINGS_FILE } from '../docs/pasted-blocks.ts';
import { mac } from '../libvirt/checks.ts';
import { sharedPackage } from '../package/shared.ts';
import { LIMIT_MS } from '../support/limit.ts';
import { pageText, shellBlocks } from '../support/page.ts';
import { cached } from '../support/programs/cache.ts';
import { previousRelease } from '../support/programs/releases.ts';
import { missingProgram } from '../support/programs/tools.ts';
import { IS_FULL_SIZE } from '../support/size.ts';
import { missingDockerHost } from './docker/engine.ts';
import { Site } from './docker/site.ts';
import { missingRealHost, RealHost } from './host.ts';
import { joinBridges, lanFiles, startGuest, startStaticGuest } from './lan.ts';
import { complaints, define, lease } from './libvirt.ts';
import { previousPackage } from './previous-package.ts';

/** Returns the first command or path in the changelog that contains a text. */
function fromChangelog(text: string): string {
  const spans = pageText('CHANGELOG.md').match(/`[^`]+`/g) ?? [];
  return spans.find((span) => span.includes(text))?.slice(1, -1) ?? assert.fail(`CHANGELOG.md lacks ${text}`);
}

/** Lets cron run each timer now, and prints what they have logged. With -N, cron ends after one job, so it gets one file at a time. */
const RUN_TIMERS = `mkdir -p timers; mv /etc/cron.d/* timers
  journalctl --sync; rm -f cursor; journalctl --lines 1 --cursor-file cursor >/dev/null
  for timer in timers/*; do cp -p $timer /etc/cron.d; /srv/cron/usr/sbin/cron -f -N; rm /etc/cron.d/*; done
  mv timers/* /etc/cron.d
  journalctl --sync; journalctl --cursor-file cursor --identifier ippool --output cat _TRANSPORT=syslog`;

if (IS_FULL_SIZE) {
  const skip = missingRealHost() || missingProgram(() => [cached('real-host-cron'), previousRelease()]);
  describe("1.2.0's package, with an agent on hv1, and the pasted wrapper and timers on hv2", { skip }, testPackage);
  describe("1.2.0's container from the README", { skip: missingDockerHost() }, testContainer);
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
      await host.run(`echo 'APT::Get::Assume-Yes "true";' > /etc/apt/apt.conf.d/yes
        ln -s /srv/old.deb ippool_1.2.0_amd64.deb; apt install ./ippool_*.deb`);
    }
    await setUpServer();
    await pasteBlocks();
    await startGuest(hv1, 'web1', mac(91));
    await startStaticGuest(hv2, 'db1', mac(92), GUESTS.db1);
    for (const ip of Object.values(GUESTS)) await hv1.until(`ping -c 1 ${ip}`, 3 * LIMIT_MS);
  });
  after(() => Promise.all([hv1?.stop(), hv2?.stop()]));

  /** Both hosts take their addresses from one network. */
  async function setUpServer(): Promise<void> {
    await hv1.run('ippool setup libvirt --bridge br0 --range 10.1.0.100-10.1.0.199 --no-sweep');
    await hv1.run('echo IPPOOL_WAIT_FOR=hv2 > /etc/default/ippool');
    await hv1.run('ippool setup server');
  }

  async function pasteBlocks(): Promise<void> {
    const former = formerBlocks();
    const token = (await hv1.run('ippool token create hv2 --role allocator --own --quiet')).trim();
    await hv2.write('/etc/ippool-ca.pem', await hv1.run('cat /etc/ippool/server-ca.pem'));
    await hv2.write('/usr/local/bin/ippool-end-leaks', former.leakScript);
    // Without a grace period, the new leak timer would release a VM that it wrongly misses during the test.
    await hv2.run(`cp -r /srv/cron/etc/pam.d /etc; mkdir -p /var/spool/cron/crontabs; rm -f /etc/cron.d/*
      cd /usr/lib/ippool\n${former.writeSettings}
      sed -i -e 's|URL=.*|URL=https://hv1:8080|' -e 's|TOKEN=|&${token}|' -e 's|CACERT=|&/etc/ippool-ca.pem|' \\
        -e 's|NETWORK=.*|NETWORK=10.1.0.0/24|' ${SETTINGS_FILE}
      echo export IPPOOL_GRACE_SECONDS=0 >> ${SETTINGS_FILE}
      ${former.installWrapper}${former.installOfferTimer}${former.installLeakTimer}`);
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

  /** The former package is still in the folder. */
  const upgrade = (host: RealHost) =>
    host.run(`ln -s /srv/new.deb ${basename(deb)}; ${fromChangelog('apt install')}`, 5 * LIMIT_MS);
  const inInstallation = (command: string) => hv2.run(`cd ${fromChangelog('/usr/lib/ippool')}; ${command}`);

  it('before the upgrade, a backup succeeds, and the service has ignored no name that its own programs send', async () => {
    await assertSiteWorks();
    await hv1.run('ippool backup ippool.backup.gz');
    const health = await hv1.run(`curl -sSf --cacert /etc/ippool/server-ca.pem \\
      --oauth2-bearer $(cat /etc/ippool/admin.token) https://hv1:8080${fromChangelog('/health').replace('GET ', '')}`);
    assert.deepEqual(JSON.parse(health)[fromChangelog('ignored_names')] ?? [], []);
  });

  it("apt upgrades the service and the agent, and hv2's scripts keep working", async () => {
    await upgrade(hv1);
    for (const unit of ['ippool', 'ippool-agent']) {
      assert.equal(await hv1.run(`readlink /proc/$(systemctl show -P MainPID ${unit})/exe`), '/usr/lib/ippool/node\n');
    }
    assert.equal(await hv1.run('ippool status --check 2>&1'), '');
    await assertSiteWorks();
  });

  it("hv2's new package replaces libvirt's copy of the hook, and the pasted timers keep working", async () => {
    await upgrade(hv2);
    await hv2.run('cmp /usr/lib/ippool/config/vm-hook.sh /etc/libvirt/hooks/vm-hook.sh');
    await assertSiteWorks();
  });

  it('the shipped wrapper and offer timer replace the pasted ones', async () => {
    await hv2.run(`rm ${fromChangelog('/etc/cron.d/')}`);
    await inInstallation(fromChangelog('install libvirt'));
    await inInstallation(fromChangelog('install offer-timer'));
    await assertSiteWorks();
  });

  it('the shipped leak timer replaces the pasted script, and releases nothing', async () => {
    await inInstallation(fromChangelog('install leak-timer'));
    await hv2.run(`rm ${fromChangelog('ippool-end-leaks')}`);
    await assertSiteWorks();
  });

  it('without --wait-for, both hosts bring back their addresses after a restore of the backup from 1.2.0', async () => {
    await hv1.run(`sed -i /IPPOOL_WAIT_FOR/d /etc/default/ippool; systemctl stop ippool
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
  const RUN_DIR = /^export IPPOOL_RUN_DIR.*/m;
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

  /** Returns the first line of 1.2.0's README that matches, for another VM. */
  const fromReadme = (pattern: RegExp, vm = '') => pattern.exec(readme)![0].replace(/vm-\d/, vm);
  const hook = (line: string) => site.run(`cd ${FIRST_CLONE}`, fromReadme(RUN_DIR), line);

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

  it('VMs start while a second clone builds the new image, but not with the hook of that clone', async () => {
    await site.checkOut('current');
    await site.run(BUILD);
    const { code, stderr } = await site.attempt(fromReadme(RUN_DIR), fromReadme(HOOK_START, 'hook-1'));
    assert.notEqual(code, 0);
    assert.match(stderr, /upgrade the service/);
    await assertSiteWorks();
  });

  it('VMs start with the new container and the hook of 1.2.0', async () => {
    await site.run(...REPLACE);
    await site.untilReady(8080);
    await assertSiteWorks();
  });

  it('VMs start with the new hook, which offers the responses of the old one', async () => {
    await site.run(`cp -a config ${FIRST_CLONE}`);
    assert.match(await hook(`config/${fromChangelog('vm-hook.sh offer')}`), new RegExp(`: ${step}$`, 'm'));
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
