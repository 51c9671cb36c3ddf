// `ippool setup server --restore` on a new machine. hv2 has joined the old service. Each test continues from the one before.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { mac } from '../../libvirt/checks.ts';
import { assertFails } from '../../proxmox/node.ts';
import { etcdBinary, missingEtcd } from '../../support/programs/etcd-binary.ts';
import { Hypervisor, missingHypervisor, nicXml } from '../../support/programs/hypervisor.ts';

const RESTORE = 'ippool setup server --restore';
/** Without the agent's cache of networks and DNS names, which it updates in the background after a VM has started. */
const STATE = `find /etc/ippool /etc/default/ippool /var/lib/ippool* /etc/systemd/system/ippool* -maxdepth 1 -type f \
  ! -path '/var/lib/ippool-agent/*networks.json*' -exec cksum {} + || true`;

describe('ippool setup server --restore', { skip: missingHypervisor() }, () => {
  let server: Hypervisor;
  let hv2: Hypervisor;
  const startNewVm = async (number: number) => {
    await hv2.define({ name: `vm${number}`, nics: nicXml('bridge', 'br0', mac(number)) });
    await hv2.machine.until(`virsh start --paused vm${number}`);
    return hv2.lease('br0', mac(number));
  };

  before(async () => {
    server = await Hypervisor.makeBare('hv1', () => Promise.resolve());
    hv2 = await Hypervisor.make('hv2');
    await Hypervisor.connect([server, hv2], ['10.1.0.11/24', '10.1.0.12/24']);
    const secret = await server.run(`ippool setup server --port 9000 > /dev/null
      ippool network add 10.1.0.0/24 --name lan --gateway 10.1.0.1 --range 10.1.0.100-10.1.0.199 --strategy lowest > /dev/null
      ippool host add hv2 --network lan --quiet`);
    await hv2.run(`ippool setup libvirt --bridge br0 --join ${secret.trim()}`);
    assert.equal(await startNewVm(1), '10.1.0.100');
    await server.run(`sleep 1; systemctl start ippool-backup
      mkdir copies; cp -r /var/lib/ippool-backups/* /var/lib/ippool/tls /etc/ippool/admin.token copies`);
    await hv2.run(`cp -r ${server.machine.folder}/copies .
      ippool login https://10.1.0.11:9000 --cacert copies/tls/ca.pem < copies/admin.token`);
    assert.equal(await startNewVm(2), '10.1.0.101');
  });
  after(() => Promise.all([server?.stop(), hv2?.stop()]));

  it('"setup server --restore" refuses to run while the server that made the backup is reachable, even with --force', async () => {
    const untouched = await hv2.run(STATE);
    await assertFails(hv2, `${RESTORE} copies --force`, /still answers at https:\/\/10\.1\.0\.11:9000/);
    await assertFails(server, `${RESTORE} copies`, /is running on this machine/);
    assert.equal(await hv2.run(STATE), untouched);
  });

  it('setup server --restore changes nothing for bad or missing backups, or in a dry run', async () => {
    // The server becomes a new machine with another address.
    await server.run(`systemctl disable --now ippool
      rm -r /etc/ippool /etc/default/ippool /etc/systemd/system/{,*/}ippool* /var/lib/{,private/}ippool* .config
      ip address delete 10.1.0.11/24 dev br0; ip address add 10.1.0.13/24 dev br0`);
    for (const [damage, error] of [
      ['rm -r bad', /--restore "bad" does not exist/],
      ['rm bad/*.gz; ln -s private/ippool-backups bad', /is only a symbolic link/],
      ['truncate -s 300 bad/*.gz', /is damaged at line/],
      ['rm -r bad/{tls,admin.token}', /lacks the CA.*lacks the admin token.*--force/],
      ['echo > bad/tls/ca.key', /ca\.key is damaged/],
      [`echo ${'x'.repeat(40)} > bad/admin.token`, /is not an admin token of ippool-/],
    ] as const) {
      await assertFails(server, `rm -rf bad; cp -r copies bad; ${damage}; ${RESTORE} bad`, error);
    }
    await assertFails(server, `${RESTORE} copies --undo`, /cannot be combined/);
    assert.match(await server.run(`${RESTORE} copies --dry-run`), /Restore ippool-.*with 1 allocation [^]*Dry run/);
    assert.equal(await server.run(STATE), '');
  });

  it('repeating a failed "setup server --restore" finishes the restore, and keeps the service\'s original port', async () => {
    await server.run('mkdir -p /etc/ippool/.backup.env.tmp');
    await assertFails(server, `${RESTORE} copies`, /backup\.env/);
    const output = await server.run(`rmdir /etc/ippool/.backup.env.tmp; ${RESTORE} copies`);
    assert.doesNotMatch(output, /Restore ippool-/);
    assert.match(output, /^Note: Open TCP port 9000 [^]*^Note: Local scripts need the URL https:[^]*^Note: Copy /m);
    assert.match(output, /^Note: Keep a private copy of the CA/m);
    assert.match(output, /^ +ippool setup libvirt --server https:\/\/10\.1\.0\.13:9000$/m);
    assert.match(output, /^ +ippool host declare-dead hv2$/m);
    await assertFails(server, 'ippool allocate --network lan --vm a', /run this on hv2: ippool setup libvirt --server/);
  });

  it('after the service is restored on another machine, "setup libvirt --server" reconnects a hypervisor, which keeps its token', async () => {
    const token = await hv2.run('cat /etc/ippool/agent.token');
    await hv2.run('ippool setup libvirt --server https://10.1.0.13:9000');
    assert.equal(await hv2.run('cat /etc/ippool/agent.token'), token);
    // The backup lacks vm2, which has 10.1.0.101.
    assert.equal(await startNewVm(3), '10.1.0.102');
    await hv2.run('ippool token list');
  });

  it("setup falls back on the agent's token if root's saved login is revoked, but not if IPPOOL_TOKEN contains a revoked token", async () => {
    const secret = (await server.run('ippool token create later --role admin --quiet')).trim();
    await hv2.run(`echo ${secret} | ippool login https://10.1.0.13:9000 --cacert copies/tls/ca.pem`);
    await server.run('ippool token revoke later');
    const reconnect = 'ippool setup libvirt --server https://10.1.0.13:9000';
    assert.match(await hv2.run(`${reconnect} 2>&1`), /does not accept root's login, so setup uses the agent's token/);
    await assertFails(hv2, `IPPOOL_TOKEN=${secret} ${reconnect}`, /Set IPPOOL_TOKEN to an admin token/);
  });

  it('repeating "setup server --restore" does not overwrite allocations that were made after the first restore', async () => {
    for (const folder of ['copies', '/var/lib/ippool-backups']) {
      const { steps, awaited_hosts } = JSON.parse(await server.run(`${RESTORE} ${folder} --json`));
      assert.deepEqual([steps, awaited_hosts], [[], []], folder);
    }
    await server.run('systemctl start ippool-backup');
    const newer = await server.run(`${RESTORE} /var/lib/ippool-backups 2>&1`);
    assert.match(newer, /^Warning: ippool-\S+ was not restored.*Restore under systemd/);
    assert.match(await server.run(`${RESTORE} copies 2>&1`), /^Nothing to do/);
    assert.doesNotMatch(await server.run(`systemctl stop ippool; ${RESTORE} copies`), /Restore ippool-/);
    assert.match(await server.run('ippool list --network lan'), /10\.1\.0\.102/);
  });

  it('a repeated "setup server --restore" refuses to continue if the server that made the backup has come back online', async () => {
    await server.run('systemctl stop ippool');
    await hv2.run(`ip address add 10.1.0.11/24 dev br0; ippool restore copies --db old; cp -r copies/tls old`);
    await hv2.machine.start(
      `sh -c 'echo $$ > old.pid; exec ippool serve --data old --tls-auto --host 10.1.0.11 --port 9000'`,
      'old.log',
    );
    await hv2.machine.until('curl -fsS --cacert copies/tls/ca.pem https://10.1.0.11:9000/readyz');
    await assertFails(server, `${RESTORE} copies`, /still answers at https:\/\/10\.1\.0\.11:9000/);
    await hv2.run('kill $(cat old.pid); ip address delete 10.1.0.11/24 dev br0');
  });

  it('setup server --restore over readable data keeps a rotated admin token, instead of the former secret among the copies', async () => {
    // Without its mark, the data counts as that of the original service.
    await server.run(`systemctl stop ippool; rm /var/lib/ippool/restored-backup
      ippool token rotate admin --grace 0 --db /var/lib/ippool --quiet > /etc/ippool/admin.token`);
    assert.match(await server.run(`${RESTORE} copies`), /keep their newer\s+secrets:\s+admin/);
    await server.run('IPPOOL_TOKEN=$(cat /etc/ippool/admin.token) ippool token list');
    await assertFails(server, 'IPPOOL_TOKEN=$(cat copies/admin.token) ippool token list', /revoked/);
  });

  it('a forced setup server --restore replaces damaged data, and creates a new admin token', async () => {
    await server.run(`systemctl stop ippool; for file in /var/lib/ippool/journal-*; do echo damage > $file; done
      rm -r copies/admin.token /etc/ippool/admin.token .config`);
    assert.match(
      await server.run(`${RESTORE} copies --force`),
      /Create the token admin-2[^]*kept in[^]*journal is newer than the backup/,
    );
    await server.machine.until('ippool list --network lan | grep 10.1.0.102');
  });

  it("token rotate saves the admin's new secret in admin.token and in root's login", async () => {
    const secret = await server.run('ippool token rotate admin-2 --quiet');
    assert.equal(await server.run('ippool token list > /dev/null; cat /etc/ippool/admin.token'), secret);
  });

  it('token rotate leaves admin.token alone if it rotates that token in a copy of the service', async () => {
    const secret = await server.run('ippool backup trial.gz > /dev/null; cat /etc/ippool/admin.token');
    await server.run('ippool restore trial.gz --db trial');
    await server.machine.start(`sh -c 'echo $$ > trial.pid; exec ippool serve --data trial --port 9001'`, 'trial.log');
    await server.machine.until('curl -fsS http://127.0.0.1:9001/readyz');

    await server.run(`IPPOOL_TOKEN=${secret.trim()} ippool token rotate admin-2 --server http://127.0.0.1:9001
      kill $(cat trial.pid)`);
    assert.equal(await server.run('cat /etc/ippool/admin.token'), secret);
  });

  it(
    "ippool restore refuses a cluster node's data folder, and advises setup server instead",
    { skip: missingEtcd() },
    async () => {
      await server.run(`echo IPPOOL_ETCD_BINARY=${etcdBinary()} >> /etc/default/ippool; ippool setup server --cluster
      systemctl start ippool-backup; ippool network add 10.2.0.0/24 --name mistake; systemctl stop ippool`);
      const { code, stderr } = await server.machine.run(
        'ippool restore /var/lib/ippool-backups --data /var/lib/ippool --replace',
      );
      const [remedy] = /ippool setup server --restore \S+\.gz/.exec(stderr) ?? assert.fail(stderr);
      assert.equal(code, 78);
      await server.run(remedy);
      const networks = JSON.parse(await server.run('ippool network list --json'));
      assert.deepEqual(
        networks.map(({ name }) => name),
        ['', 'lan'],
      );
    },
  );
});
