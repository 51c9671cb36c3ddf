// The life of a cluster that setup makes, from a single server to two nodes and back. Both hosts have real systemd, the package, and Debian's etcd.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { sharedPackage } from '../package/shared.ts';
import { cached } from '../support/programs/cache.ts';
import { missingProgram } from '../support/programs/tools.ts';
import { missingRealHost, RealHost } from './host.ts';
import { complaints, define, failure, lease, unitsInUse } from './libvirt.ts';

const FILES = 'grep -sh ^ /etc/default/ippool /etc/ippool/*.json || true; ls /etc/ippool /var/lib/ippool/';
const READY = 'curl --fail --cacert /etc/ippool/server-ca.pem https://127.0.0.1:8080/readyz';
const ALLOCATE = 'ippool allocate --network 10.1.0.0/24 --vm';
const HIDE_ETCD = `mkdir /run/systemd/system/ippool.service.d
  printf '[Service]\\nInaccessiblePaths=/usr/bin/etcd\\n' > /run/systemd/system/ippool.service.d/fault.conf; systemctl daemon-reload`;
const SHOW_ETCD = 'rm -r /run/systemd/system/ippool.service.d; systemctl daemon-reload';

/** Joins the wrapped lines of a command's output. */
const flat = (text: string) => text.replaceAll(/\s+/g, ' ');

/** Empties a node's data folder, and sees its next start fail. */
async function loseData(host: RealHost): Promise<void> {
  await host.run('systemctl stop ippool; rm -r /var/lib/ippool/*');
  await failure(host, 'systemctl start ippool');
}

const skip = missingRealHost() || missingProgram(() => cached('real-host-etcd'));
describe('a node of a cluster, set up by ippool setup server', { skip }, () => {
  let hv1: RealHost;
  let hv2: RealHost;
  const network = (number: number) => `ip link add br0 up type bridge; ip link set lan0 master br0 up
    ip address add 10.1.0.1${number}/24 dev br0`;
  const allocations = (host: RealHost) =>
    host.run(`ippool audit --action ip_allocated --output json | jq -c '.[] | del(.id)'`);

  before(async () => {
    const shared = { 'ippool.deb': await sharedPackage(), etcd: cached('real-host-etcd') };
    hv1 = await RealHost.make(shared, 'hv1');
    hv2 = await RealHost.make(shared, 'hv2');
    hv1.connect(hv2);
    for (const [index, host] of [hv1, hv2].entries()) {
      await host.run(`${network(index + 1)}; dpkg --no-triggers --install /srv/ippool.deb`);
    }
    await hv1.run(`ippool setup libvirt --bridge br0 --range 10.1.0.100-10.1.0.199 --gateway 10.1.0.1 --no-sweep; ippool setup server
      ${ALLOCATE} gone; ippool release 10.1.0.100`);
    await define(hv1, 1, 'bridge', 'br0');
    await hv1.run('virsh start --paused vm1');
  });
  after(() => Promise.all([hv1?.stop(), hv2?.stop()]));

  it('"setup server --cluster" changes nothing in a dry run, or if etcd is missing, the peer address is wrong, or the port is in use', async () => {
    const files = await hv1.run(FILES);
    assert.match(flat(await failure(hv1, 'ippool setup server --cluster')), /apt install etcd-server/);
    // Debian's package starts an etcd of its own.
    await hv1.run(
      'cp /srv/etcd/usr/bin/etcd /usr/bin; systemd-run --unit etcd -p Type=notify etcd --data-dir /var/lib/etcd',
    );
    for (const [flags, message] of [
      ['--cluster --peer-address 10.1.0.12', /must be an address of this machine.* 10\.1\.0\.11/],
      ['--cluster --peer-address 10.1.0.11:2380', /Port 2380, which etcd needs, belongs to etcd/],
      ['--peer-address 10.1.0.11', /only for a node/],
      ['--cluster --undo', /cannot be combined/],
    ] as const) {
      assert.match(flat(await failure(hv1, `ippool setup server ${flags}`)), message);
    }
    const plan = flat(await hv1.run('ippool setup server --cluster --dry-run'));
    assert.match(
      plan,
      /as the node hv1.*port 7380.*10\.1\.0\.11:7380.*4 GiB of compressed history.*disable --now etcd/,
    );
    assert.equal(await hv1.run(FILES), files);
  });

  it('if setup server --cluster fails because etcd cannot run, the server keeps allocating as a single server', async () => {
    await hv1.run(HIDE_ETCD);
    assert.match(flat(await failure(hv1, 'ippool setup server --cluster')), /etcd cannot be run.*repeat the command/);
    await hv1.run(`${ALLOCATE} meanwhile; ${SHOW_ETCD}`);
  });

  it('converting a single server to a cluster node keeps its data, history, and tokens, and allocation works at once', async () => {
    const address = await lease(hv1, 1, 'br0');
    const history = await allocations(hv1);
    assert.match(history, /meanwhile[^]*gone/);
    // With a stopped agent, a restore would block the network.
    await hv1.run('systemctl stop ippool-agent');
    await hv1.run('ippool setup server --cluster');
    assert.equal(await allocations(hv1), history);
    await hv1.run(`${ALLOCATE} first; systemctl start ippool-agent ippool-backup`);
    assert.match(await hv1.run('ippool cluster status'), /Node hv1: 10\.1\.0\.11:7380 \(LEADER\)/);
    assert.equal(
      await hv1.run(
        'cd /var/lib/ippool; find . -maxdepth 1 -name "journal-*"; ls before-cluster-*/journal-* > /dev/null',
      ),
      '',
    );
    assert.equal(await lease(hv1, 1, 'br0'), address);
    await define(hv1, 2, 'bridge', 'br0');
    await hv1.run('virsh start --paused vm2');
    assert.equal(await complaints(hv1), '');
    assert.match(await hv1.run('ippool setup server --cluster'), /^Nothing to do/);
    assert.match(
      flat(await failure(hv1, 'ippool setup server --cluster --peer-address 10.1.0.11:7000')),
      /cannot change/,
    );
  });

  it("a cluster node's etcd requires a client certificate, and serves valid TLS on a newly added IP address without a restart", async () => {
    const members = 'curl --http1.1 --fail --cacert /etc/ippool/server-ca.pem';
    await failure(hv1, `${members} https://10.1.0.11:7380/members`);
    await failure(hv1, `${members} https://127.0.0.1:8380/version`);
    await hv1.run('ip address add 10.9.0.1/32 dev br0');
    await hv1.until(`${members} --cert /var/lib/ippool/member.pem https://10.9.0.1:7380/members`);
    await hv1.run('ip address delete 10.9.0.1/32 dev br0');
  });

  it('the node of a one-node cluster is ready when systemctl restart returns', async () => {
    await hv1.run(`systemctl restart ippool; ${READY}`);
  });

  it("a failed attempt to join a cluster keeps no copy of the CA's key on the machine, and the same command succeeds later", async () => {
    const join = `ippool setup server --join ${await hv1.run('ippool cluster invite hv2 --quiet')}`.trim();
    await hv2.run(`cp /srv/etcd/usr/bin/etcd /usr/bin; ${HIDE_ETCD}`);
    assert.match(flat(await failure(hv2, join)), /etcd cannot be run.*same nodes as before/);
    assert.equal(await hv2.run('ls -A /var/lib/ippool/'), '');
    await hv2.run(`${SHOW_ETCD}; ${join}`);
  });

  it('a cluster node is ready again when the upgrade of its package ends', async () => {
    const output = await hv2.run(`dpkg --no-triggers --install /srv/ippool.deb; ${READY}`);
    assert.match(output, /Wait until this node is ready[^]*one at a time/);
    assert.match(flat(await failure(hv2, 'dpkg --remove ippool')), /is a node.*setup server --undo/);
  });

  it('a cluster node that reboots without its IP address starts its services, and rejoins the cluster by itself once the network is up', async () => {
    await hv1.reboot();
    await hv1.run('systemctl is-active ippool | grep -x active; systemctl is-active ippool-agent | grep -x active');
    assert.match(await failure(hv1, READY), /503/);
    assert.match(flat(await failure(hv1, 'ippool setup server --undo')), /not ready.*--force/);
    // A recovery must not take this node for the old service while its link has no carrier.
    await hv1.run(`ip link add unplugged up type veth; ip address add 10.1.0.11/24 dev unplugged
      ippool setup server --restore /var/lib/ippool-backups --dry-run; ip link delete unplugged`);
    await hv1.run('ip link add br0 up type bridge; ip address add 10.1.0.11/24 dev br0; virsh start --paused vm1');

    hv1.connect(hv2);
    for (const host of [hv1, hv2]) await host.run('ip link set lan0 master br0 up');
    for (const host of [hv1, hv2]) await host.until(READY);
  });

  it('after a node leaves its cluster, the agent and the CLI on that machine use the remaining node', async () => {
    await hv1.until('ippool cluster status | grep "hv2: https"');
    await hv1.run('ippool setup server --undo');
    assert.doesNotMatch(await hv1.run('ippool cluster status'), /Node hv1/);
    assert.doesNotMatch(await hv1.run(FILES), /IPAM_|IPPOOL_|127\.0\.0\.1|cluster\.json|^(?:etcd|tls|member\.pem)$/m);
    assert.doesNotMatch(await unitsInUse(hv1), /ippool\.service|ippool-backup/);
    await define(hv1, 3, 'bridge', 'br0');
    await hv1.run('virsh start --paused vm3');
    assert.match(flat(await failure(hv1, 'ippool setup server')), /second service/);
  });

  it('"setup server --undo" turns a cluster\'s only remaining node into a single server with the same allocations', async () => {
    const history = await allocations(hv2);
    await hv2.run('ippool setup server --undo');
    assert.equal(await allocations(hv2), history);
    assert.doesNotMatch(await hv2.run(FILES), /IPAM_|cluster\.json|^(?:etcd|member\.pem)$/m);
    await define(hv1, 4, 'bridge', 'br0');
    await hv1.run('virsh start --paused vm4');
    assert.match(await hv2.run('systemctl start ippool-backup; ippool setup server'), /^Nothing to do/);
    assert.doesNotMatch(await complaints(hv2), /another user|etcd/);
  });

  it('a first node that has lost its data folder founds no cluster and creates no CA, and can be recovered from copies', async () => {
    await hv2.run(`ippool setup server --cluster; systemctl start ippool-backup
      mkdir /root/copies; cp -r /var/lib/ippool-backups/* /var/lib/ippool/tls /root/copies`);
    await loseData(hv2);
    assert.match(flat(await failure(hv2, 'ippool setup server')), /not mounted.*remove-node hv2/);
    assert.equal(await hv2.run('ls -A /var/lib/ippool/'), '');
    await hv2.run('ippool setup server --restore /root/copies');
    assert.match(await hv2.run('ippool list'), /vm4/);
  });

  it('a first node that has lost its data folder can join its cluster again, and a joined one can leave by force', async () => {
    const join = async (host: RealHost, name: string, inviter: RealHost) =>
      host.run(`ippool setup server --join ${await inviter.run(`ippool cluster invite ${name} --quiet`)}`);
    await hv2.run('ippool setup server --cluster');
    await join(hv1, 'hv1', hv2);
    // Of two nodes, one can be removed only while it runs.
    await hv1.run('ippool cluster remove-node hv2');
    await loseData(hv2);
    await join(hv2, 'hv2', hv1);
    assert.match(await hv2.run('ippool list'), /vm4/);

    await loseData(hv2);
    assert.equal(await hv2.run('ls -A /var/lib/ippool/'), '');
    assert.match(await hv2.run('ippool setup server --undo --force'), /no longer a node/);
  });
});
