// Hosts with real systemd follow "Run the service on three hosts", and recover from the loss of two nodes. Booting them is expensive, so
// each test continues from the one before.
import assert from 'node:assert/strict';
import { basename } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { mac } from '../libvirt/checks.ts';
import { sharedPackage } from '../package/shared.ts';
import { LIMIT_MS } from '../support/limit.ts';
import { unwrappedText } from '../support/page.ts';
import { cached } from '../support/programs/cache.ts';
import { sized } from '../support/size.ts';
import { missingRealHost, RealHost } from './host.ts';
import { lanFiles, startGuest } from './lan.ts';
import { commandsIn, complaints, define, failure, lease, scriptBelow } from './libvirt.ts';
import { Switch } from './switch.ts';

const GUEST_IP = '10.1.0.100';
/** Makes the guest's DHCP client renew its lease, and prints what it has logged about that. */
const RENEW = `echo ': > /dhcp.log; killall -USR1 udhcpc; until grep event /dhcp.log; do sleep 1; done' | busybox nc ${GUEST_IP} 23`;
const BLOCK_HV4 =
  'table ip firewall { chain out { type filter hook output priority 0; ip daddr 10.1.0.14 tcp dport 8080 reject; }; }';
const ALONE =
  /hv1 reaches only 1 of 3 nodes\W+Start hv2 or hv3, or repair the network\. Recover only if both are off for good/;
const OWN_SERVICE = 'curl -s --max-time 20 --cacert /etc/ippool/server-ca.pem https://127.0.0.1:8080';
const ALLOCATE = 'ippool allocate --network 10.1.0.0/24 --quiet --vm';
/** Prints every allocation of a VM, and the reservation that a test makes. */
const CONTENT = `ippool list --network 10.1.0.0/24 --json | jq -r '.[] | select(.vm_id) | .ip + " " + .vm_id' | sort
  ippool reservation list --json | jq -c '.[] | select(.reason == "printer")'`;
/** The hosts have no mirror, so they get the unpacked etcd of their Debian release. */
const STAND_INS: Readonly<Record<string, string>> = {
  'apt install --yes etcd-server': 'cp /srv/etcd/usr/bin/etcd /usr/bin',
  'systemctl disable --now etcd': 'true',
  // Without this flag, apt would not install the same version again.
  'apt install --yes ./ippool_*.deb': 'apt install --yes --reinstall ./ippool_*.deb',
};

describe('three hypervisors as a cluster', { skip: missingRealHost() }, () => {
  const hosts: Record<string, RealHost> = {};
  /** The address of each VM that has started, by its number. */
  const addresses = new Map([[1, GUEST_IP]]);
  const recovery = scriptBelow('A cluster without a quorum');
  /** The VMs of hv2 and hv3 that are newer than the last backup. */
  let lateVms: number[];
  /** The output of {@link CONTENT} before the power cut. */
  let content: string;
  let lan: Switch;
  let hv1: RealHost;
  let hv2: RealHost;
  let hv3: RealHost;

  async function addHost(number: number): Promise<RealHost> {
    const deb = await sharedPackage();
    const host = await RealHost.make(
      { 'ippool.deb': deb, etcd: cached('real-host-etcd'), ...lanFiles() },
      `hv${number}`,
    );
    hosts[host.name] = host;
    await lan.add(host, number);
    await host.run(`ln -s /srv/ippool.deb ${basename(deb)}`);
    return host;
  }

  /** Runs the commands from one heading of the guide to another, each in a new shell. */
  async function followGuide(from: string, to: string): Promise<void> {
    const page = unwrappedText('docs/guides/cluster.md');
    const commands = commandsIn(page.slice(page.indexOf(`## ${from}`), page.indexOf(`## ${to}`)), 'shell');
    assert.notEqual(commands.length, 0, from);
    let names = [] as string[];
    let secret = 'SECRET';
    for (const [command = '', ...expected] of commands) {
      if (command.startsWith('# on')) names = command.match(/hv\d/g)!;
      for (const name of command.startsWith('#') ? [] : names) {
        const output = await hosts[name].run(STAND_INS[command] ?? command.replace('SECRET', secret));
        if (command.startsWith('ippool cluster invite')) secret = /--join (\S+)/.exec(output)![1]!;
        for (const line of expected) {
          assert.ok(output.replaceAll(/ +/g, ' ').includes(line.replace('SECRET', secret)), `${command}\n${output}`);
        }
      }
    }
  }

  /** Starts and stops a VM. @returns the address that its guest gets */
  async function runOnce(host: RealHost, number: number): Promise<string> {
    await host.run(`virsh start --paused vm${number}`);
    const address = await lease(host, number, 'br0');
    await host.run(`virsh destroy vm${number}`);
    return address;
  }

  /** The first attempt must succeed, and give the VM an address of its own. @returns the VM's number */
  async function startNewVm(host: RealHost): Promise<number> {
    const number = addresses.size + 1;
    await define(host, number, 'bridge', 'br0');
    const address = await runOnce(host, number);
    assert.ok(address.startsWith('10.1.0.1') && ![...addresses.values()].includes(address), address);
    addresses.set(number, address);
    return number;
  }

  /** Waits until an agent has learned exactly these nodes. */
  async function knows(host: RealHost, names: string): Promise<void> {
    await host.until(
      `test "$(jq -r '[.nodes[].name] | sort | join(" ")' /var/lib/ippool-agent/nodes.json)" = '${names}'`,
    );
  }

  async function isComplete(host: RealHost): Promise<void> {
    await host.until('ippool status --json | jq -e .survives_node_loss');
  }

  before(async () => {
    lan = await Switch.make();
    hv1 = await addHost(1);
    hv2 = await addHost(2);
    hv3 = await addHost(3);
    for (const host of [hv1, hv2, hv3]) await host.run('dpkg --no-triggers --install /srv/ippool.deb');
    await hv1.run('ippool setup libvirt --bridge br0 --range 10.1.0.100-10.1.0.199; ippool setup server');
    for (const host of [hv2, hv3]) await host.run(await hv1.run(`ippool host add ${host.name} --network 10.1.0.0/24`));
    await startGuest(hv3, 'db1', mac(1));
    await hv2.until(`ping -c 1 ${GUEST_IP}`, 3 * LIMIT_MS);
  });
  after(async () => {
    await Promise.all(Object.values(hosts).map((host) => host.stop()));
    lan?.close();
  });

  it('three hypervisors form a cluster by following the guide, while a guest keeps its lease', async () => {
    assert.match(await hv1.run('ippool status'), /Node loss: +would stop the service \(one server/);
    await followGuide('Before you begin', 'When a node fails');
    assert.match(await hv2.run(RENEW), new RegExp(`event renew ip=${GUEST_IP} `));
    for (const host of [hv1, hv2, hv3]) await knows(host, 'hv1 hv2 hv3');
    assert.equal(await complaints(hv2), '');
  });

  // The loss of hv1 is the hardest: it has founded the cluster, and the other hosts were set up with its URL.
  for (const name of sized(['hv1'], ['hv1', 'hv2', 'hv3'])) {
    it(`new VMs start at the first attempt while cluster node ${name} is powered off, and the node rejoins when it boots`, async () => {
      const others = [hv1, hv2, hv3].filter((host) => host.name !== name);
      await lan.cutPower(hosts[name]);
      for (const host of others) await startNewVm(host);
      assert.match(await others[0].run('ippool status'), new RegExp(`would stop the service \\(${name} is down`));
      await lan.powerOn(hosts[name]);
      await isComplete(others[0]);
    });
  }

  it('disaster recovery on one cluster node is refused while the other nodes still run the service', async () => {
    await hv1.run('systemctl start ippool-backup; systemctl stop ippool');
    assert.match(await failure(hv1, recovery), /old service still (?:answers|runs) at https:\/\/10\.1\.0\.1[23]/);
    await hv1.run('systemctl start ippool');
    await isComplete(hv1);
  });

  it('ippool says what to do when only one of three cluster nodes boots after a power cut', async () => {
    lateVms = [await startNewVm(hv2), await startNewVm(hv3)];
    addresses.set(addresses.size + 1, (await hv1.run(`${ALLOCATE} script`)).trim());
    const free = Array.from({ length: 100 }, (_, index) => `10.1.0.${199 - index}`).find(
      (ip) => ![...addresses.values()].includes(ip),
    );
    await hv1.run(`ippool reservation add ${free} --reason printer`);
    content = await hv1.run(CONTENT);
    assert.match(content, / script\n[^]*printer/);
    // The names come from the agent's list, which may lack a node for a while after that node has booted without a link.
    await knows(hv1, 'hv1 hv2 hv3');
    for (const host of [hv1, hv2, hv3]) await lan.cutPower(host);

    await lan.powerOn(hv1);
    await hv1.until(`${OWN_SERVICE}/readyz | grep 'reaches only'`);
    await define(hv1, 99, 'bridge', 'br0');
    for (const command of [
      'ippool status',
      'ippool doctor',
      'ippool why db1',
      'ippool cluster status',
      'virsh start --paused vm99',
    ]) {
      assert.match((await failure(hv1, command)).replaceAll(/\s+/g, ' '), ALONE, command);
    }
    await hv1.run('virsh undefine vm99');
  });

  it("disaster recovery on a cluster's only surviving node restores all data, even if the command fails midway and is repeated", async () => {
    const state = 'systemctl show -P InvocationID -P ActiveState ippool; ls /var/lib/ippool/';
    const untouched = await hv1.run(state);
    const restores = new RegExp(`Restore node-data\\S+ with ${addresses.size} allocations as of \\S+ \\(\\w+ ago`);
    const plan = await hv1.run(`${recovery} --dry-run`);
    assert.match(plan, restores);
    assert.match(plan, new RegExp(`ippool-\\S+ with ${addresses.size - 3} allocations? .* is not restored`));
    assert.equal(await hv1.run(state), untouched);

    // The lock makes the first run fail after it has moved etcd's folder.
    assert.match(
      await failure(hv1, `flock /var/lib/ippool/LOCK ${recovery}`),
      /Move the node's data[^]*repeat the command/,
    );
    const output = await hv1.run(recovery);
    assert.match(output, restores);
    assert.equal(await hv1.run(CONTENT), content);
    assert.match(await failure(hv1, `${ALLOCATE} early`), /agents_pending/);
    // Without --force, the test would have to wait until the hosts count as offline.
    for (const command of output.match(/ippool host declare-dead \w+/g)!) await hv1.run(`${command} --force`);
    await startNewVm(hv1);
    assert.match(await hv1.run(recovery), /^Nothing to do/);
  });

  it('no address is allocated twice when the old cluster nodes come back after a disaster recovery', async () => {
    const [kept, renumbered] = lateVms;
    const lost = addresses.get(renumbered)!;
    // The same happens if the surviving node lacks a VM.
    await hv1.run(`ippool release ${lost}; ${ALLOCATE} newcomer --ip ${lost}`);
    addresses.set(addresses.size + 1, lost);

    for (const host of [hv2, hv3]) await host.boot();
    for (const host of [hv2, hv3]) await host.until(`${OWN_SERVICE}/readyz | grep 'reaches only'`);
    await Promise.all([hv2, hv3].map((host) => lan.plugIn(host)));
    const ask = `${OWN_SERVICE}/api/v1/ip/allocate --oauth2-bearer $(cat /etc/ippool/admin.token) --json '{"vm_id":"late"}'`;
    await Promise.all([hv2, hv3].map((host) => host.until(`${ask} | tee -a answers | grep service_replaced`)));
    for (const host of [hv2, hv3]) {
      assert.doesNotMatch(await host.run('cat answers'), /"ip":/);
      await host.run(
        scriptBelow('Retire the old service', 'docs/operate/replaced-service.md').replace('hv2', '10.1.0.11'),
      );
    }

    assert.equal(await runOnce(hv2, kept), addresses.get(kept));
    const replacement = await runOnce(hv3, renumbered);
    assert.ok(![...addresses.values()].includes(replacement), replacement);
    addresses.set(renumbered, replacement);
    const named = `grep '(vm${renumbered}) has lost the address ${lost}, .* has ${replacement} instead'`;
    await hv3.until(`journalctl -u ippool-agent | ${named}`);
    await hv1.until(`ippool status | ${named}`);
    await hv1.run(`ippool why vm${renumbered} | ${named}`);
  });

  it('after a disaster recovery has left a single server, three hypervisors can form a cluster again by following the guide', async () => {
    await followGuide('1. Make the first node', 'When a node fails');
    for (const host of [hv1, hv2, hv3]) await knows(host, 'hv1 hv2 hv3');
  });

  it('if only one cluster node boots after a power cut, its autostart VMs start although the cluster has no quorum', async () => {
    const number = await startNewVm(hv2);
    await hv2.run(`virsh autostart vm${number}`);
    for (const host of [hv1, hv2, hv3]) await lan.cutPower(host);
    await lan.powerOn(hv2);
    await hv2.until(`virsh domstate vm${number} | grep running`);
    assert.equal(await lease(hv2, number, 'br0'), addresses.get(number));
    assert.equal(await hv2.run('systemctl list-jobs --no-legend; systemctl show -P NRestarts ippool'), '0\n');
    assert.match(await failure(hv2, 'ippool status'), /^ippool is not ready/);
    await hv2.run(`virsh destroy vm${number}; virsh autostart --disable vm${number}`);

    await lan.powerOn(hv1);
    for (const host of [hv1, hv2]) {
      await host.until('curl -sf --cacert /etc/ippool/server-ca.pem https://localhost:8080/readyz');
    }
    await startNewVm(hv2);
  });

  it('a dead cluster node can be replaced with a machine that is not a hypervisor', async () => {
    await addHost(4);
    await hv1.run(`nft '${BLOCK_HV4}'`);
    await followGuide('Replace a dead node', 'Upgrade');
    assert.match(await complaints(hv1), /let this host reach the service's port on hv4/);
    await hv1.run('nft delete table ip firewall');
    for (const host of [hv1, hv2]) await knows(host, 'hv1 hv2 hv4');
  });

  it('the upgrade steps in the cluster guide succeed on a node of a three-hypervisor cluster', () =>
    followGuide('Upgrade', 'What differs'));

  it('VMs still start after the removal of the cluster node whose URL was used to set up the other hosts', async () => {
    await followGuide('Remove a node', 'Replace a dead node');
    assert.match(await hv1.run('ippool status'), /a cluster of two nodes fails if either does/);
    for (const host of [hv1, hv2]) await startNewVm(host);
    await knows(hv2, 'hv2 hv4');
    await hv2.run('ippool setup libvirt --filter report');
    assert.equal(await complaints(hv2), '');
  });

  it('setup server --undo on the nodes turns a cluster back into a single server that has all the addresses', async () => {
    for (const host of [hosts.hv4, hv2]) await host.run('ippool setup server --undo');
    for (const host of [hv1, hv2]) await startNewVm(host);
    const listed = await hv1.run(`ippool list --network 10.1.0.0/24 --json | jq -r '.[] | select(.vm_id) | .ip'`);
    assert.deepEqual(listed.trim().split('\n').sort(), [...addresses.values()].sort());
  });

  it('setup libvirt --server makes the agent use the given server and discard its cached list of cluster nodes', async () => {
    const setup = 'ippool setup libvirt --server https://10.1.0.12:8080';
    await hv1.run(`${setup}; systemctl stop ippool-agent`);
    const stale = { version: 1, given: ['https://10.1.0.12:8080'], nodes: [{ urls: ['https://10.1.0.13:8080'] }] };
    await hv1.write('/var/lib/ippool-agent/nodes.json', JSON.stringify(stale));
    assert.match(await hv1.run(setup), /Forget the nodes/);
    await startNewVm(hv1);
  });
});
