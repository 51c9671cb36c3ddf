// Upgrades a site as docs/operate/upgrade.md describes it, while its domains run. Each test continues from the one before.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { type Hypervisor, PACKAGE } from '../support/programs/hypervisor.ts';
import { sized } from '../support/size.ts';
import { brokenLinks } from './checks.ts';
import { compared, domainOf, macOf, Site, uuidOf } from './site.ts';
import { deleteRunning, folderOf, isHeld, missingUpgrade } from './upgrade.ts';

/** The domains: one that runs, one that is saved, one that is stopped, and one that runs although it was deleted in ippool. */
const RUNNING = 1;
const SAVED = 2;
const STOPPED = 3;
const DELETED = 4;
const DOMAINS = [RUNNING, SAVED, STOPPED, DELETED];

const FILTER = 'jq .bindings[].filter /etc/ippool/agent.json';

/** Lets the previous release serve the domains. */
async function runPreviousRelease(site: Site): Promise<string[]> {
  for (const host of site.hosts) await host.install(folderOf('previous'));
  await site.serve({ release: folderOf('previous') });
  await site.setUp('10.50.0.100-10.50.0.199');
  await startDomains(site.hv1);

  const ips: string[] = [];
  for (const number of DOMAINS) [ips[number]] = await site.addressesOf(number);
  await deleteRunning(site, DELETED);
  return ips;
}

/** Gives hv1 the files that 0.1.0 has written for the same domains. Its service and its agent are stopped, and dnsmasq runs. */
async function unpackFirstRelease({ hv1 }: Site): Promise<string[]> {
  await startDomains(hv1);
  await hv1.run(`tar -xf ${PACKAGE}/test/compatibility/hosts/fixture-v0.1.0/libvirt-bridge.tar.gz -C /; mv /var/lib/ippool data
    systemctl daemon-reload; systemctl enable ippool-agent; systemctl enable --now ippool-dnsmasq@br0`);

  const ips: string[] = [];
  for (const number of DOMAINS) ips[number] = `10.50.0.${100 + number}`;
  return ips;
}

async function startDomains(host: Hypervisor): Promise<void> {
  for (const number of DOMAINS) {
    await host.define(domainOf(number));
    await host.run(`virsh start --paused vm${number}`);
  }
  await host.run(`virsh 'managedsave vm${SAVED}; destroy vm${STOPPED}'`);
}

const ORIGINS = [
  {
    origin: 'the previous release',
    prepare: runPreviousRelease,
    isRunning: true,
    // Whether the hooks and units are outdated too depends on what has changed since.
    complaints: /^(?:Hooks: .*outdated.*\n)*Agent: it still runs another release.*(?:\nsystemd: .* is outdated)*$/,
  },
  {
    origin: 'the files of 0.1.0',
    prepare: unpackFirstRelease,
    isRunning: false,
    complaints: /^(?:Hooks: .*outdated.*\n)+Agent: [^]*\ndnsmasq: .*host names/,
  },
];

for (const { origin, prepare, isRunning, complaints } of sized(ORIGINS.slice(0, 1), ORIGINS)) {
  describe(`an upgrade in place from ${origin}`, { skip: missingUpgrade() }, () => {
    let site: Site;
    let hv1: Hypervisor;
    /** The address of each domain, by its number. */
    let ips: string[];
    before(async () => {
      site = await Site.makeWithoutKeepDhcp();
      ({ hv1 } = site);
      ips = await prepare(site);
    });
    after(() => site.stop());

    it('a released address that is held because its guest is still running stays held after the service is upgraded', async () => {
      if (isRunning) await site.stopService();
      await site.serve();
      assert.ok(await isHeld(site, ips[DELETED]));
    });

    it('after a new ippool version is installed on a host, "ippool doctor" lists the outdated components, and setup libvirt updates them', async () => {
      const filter = await hv1.run(FILTER);
      await hv1.install();
      assert.match((await brokenLinks(hv1)).join('\n'), complaints);
      await hv1.run('ippool setup libvirt');
      assert.deepEqual(await brokenLinks(hv1), []);
      assert.equal(await hv1.run(FILTER), filter);
      assert.match(await hv1.run('cat /var/lib/ippool-dnsmasq/*/ippool.conf'), /^servers-file=.*\nconf-file=.*tags/m);
      assert.equal(
        (await site.api('GET', 'hosts/hv1')).agent_version,
        (await hv1.run('ippool --version')).match(/\d\S+/)?.[0],
      );
      assert.equal(await hv1.lease('br0', macOf(RUNNING)), ips[RUNNING]);
    });

    it('after ippool is upgraded on a host, the address of a VM that was deleted in ippool stays held until the guest stops', async () => {
      await site.until('hosts/hv1', '[.holds[].kept_by] == ["running"]');
      assert.ok(await isHeld(site, ips[DELETED]));
      await hv1.run(`virsh destroy vm${DELETED}`);
      await site.released(DELETED);
    });

    it('a guest that was saved before an upgrade resumes with its address', async () => {
      await site.api('DELETE', `vms/${uuidOf(SAVED)}`);
      await site.until('hosts/hv1', '[.holds[].kept_by] == ["saved"]');
      await hv1.run(`virsh start --paused vm${SAVED}`);
      assert.deepEqual(await site.addressesOf(SAVED), [ips[SAVED]]);
    });

    it('after ippool is upgraded on a host, a VM that already has an IP can start there while the service is down', async () => {
      await site.stopService();
      await compared(hv1, `vm${STOPPED}`);
      await hv1.run(`virsh start --paused vm${STOPPED}`);
      assert.equal(await hv1.lease('br0', macOf(STOPPED)), ips[STOPPED]);
    });

    if (!isRunning) return;

    it('setup and doctor name a copy of the hook from 0.1.0 until it is gone', async () => {
      const [, hv2] = site.hosts;
      await site.serve();
      const copy = '/etc/libvirt/hooks/qemu.d/mine';
      const complaintsNow = async () => (await brokenLinks(hv2)).join('\n');
      await hv2.run(`sed 's/X-Hook-Version/X-Other/' /etc/libvirt/hooks/qemu.d/ippool > ${copy}; chmod +x ${copy}`);
      await hv2.install();

      assert.match(await hv2.run('ippool setup upgrade 2>&1'), /mine is a hook of ippool 0\.1\.0, so no VM can start/);
      assert.match(await hv2.run('! ippool setup libvirt 2>&1'), /mine is a hook of ippool 0\.1\.0/);
      assert.match(await complaintsNow(), /mine is outdated, so the agent refuses/);

      await hv2.run(`rm ${copy}; ippool setup upgrade`);
      assert.doesNotMatch(await complaintsNow(), /Hooks:|another release/);
    });

    it('setup upgrade limits who may query dnsmasq, without restarting it, and setup libvirt has done so too', async () => {
      const [, hv2] = site.hosts;
      const pid = () => hv2.run('cat /var/lib/ippool-dnsmasq/bridge-br0/pid');
      const earlier = await pid();
      await hv2.run('nft delete table inet ippool-dns-br0; ippool setup upgrade');
      assert.equal(await pid(), earlier);
      for (const host of [hv1, hv2]) {
        assert.match(await host.run('nft list table inet ippool-dns-br0'), /10\.50\.0\.0\/24 accept/);
      }
    });
  });
}
