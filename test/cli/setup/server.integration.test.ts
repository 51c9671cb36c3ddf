import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { mac } from '../../libvirt/checks.ts';
import { assertFails, create, macOf, makeNode } from '../../proxmox/node.ts';
import { Hypervisor, missingHypervisor, nicXml } from '../../support/programs/hypervisor.ts';

const skip = missingHypervisor();
const SETUP = 'ippool setup server';
const SECRETS = 'cat /etc/ippool/{admin,agent}.token /var/lib/ippool/tls/*; grep TOKEN /etc/ippool/backup.env';

async function startNewVm(host: Hypervisor, number: number): Promise<void> {
  await host.define({ name: `vm${number}`, nics: nicXml('network', 'ippool', mac(number)) });
  await host.run(`virsh start vm${number}; virsh destroy vm${number}`);
}

async function listenerOf(host: Hypervisor, port = 8080): Promise<string | undefined> {
  return (await host.run(`ss -Hltn sport = :${port}`)).split(/\s+/)[3];
}

describe('ippool setup server after setup libvirt', { skip }, () => {
  let host: Hypervisor;
  const state = () =>
    host.run('cksum /etc/default/ippool /etc/ippool/* /etc/systemd/system/ippool* *.pid; ls /var/lib/ippool/');
  before(async () => {
    host = await Hypervisor.make('hv1', ['journalctl']);
    await host.run('echo IPPOOL_STICKY=1h > /etc/default/ippool; ippool setup libvirt');
    await startNewVm(host, 1);
  });
  after(() => host.stop());

  it('setup server changes nothing for invalid input or in a dry run', async () => {
    const untouched = await state();
    await assertFails(host, `${SETUP} --name https://a`, /--name "https:\/\/a" must be/);
    await assertFails(host, `${SETUP} --port 9000`, /--port differs/);
    await assertFails(host, `${SETUP} --cacert a.pem`, /--cacert is only for/);
    assert.match(await host.run(`${SETUP} --undo`), /^Nothing to do/);
    assert.match(await host.run(`${SETUP} --dry-run`), /Open TCP port 8080[^]*Local scripts[^]*Dry run/);
    assert.equal(await state(), untouched);
  });

  it('setup server keeps the service on loopback if the first admin token cannot be saved', async () => {
    await host.run('mkdir /etc/ippool/.admin.token.tmp');
    await assertFails(host, SETUP, /admin\.token/);
    assert.equal(await listenerOf(host), '127.0.0.1:8080');
    await host.run('rmdir /etc/ippool/.admin.token.tmp; curl -f http://127.0.0.1:8080/api/v1/networks');
  });

  it('if "setup server" fails because the CA cannot be written, the service keeps listening on 127.0.0.1 and VMs can start', async () => {
    await host.run('touch /var/lib/ippool/tls');
    await assertFails(host, SETUP, /Cannot write the CA/);
    assert.equal(await listenerOf(host), '127.0.0.1:8080');
    await startNewVm(host, 2);
    await host.run('rm /var/lib/ippool/tls');
  });

  it('setup server performs the steps that its dry run listed, and is then idempotent', async () => {
    const planned = JSON.parse(await host.run(`${SETUP} --name ippool.example.com --dry-run --json`));
    assert.deepEqual(JSON.parse(await host.run(`${SETUP} --name ippool.example.com --json`)).steps, planned.steps);
    assert.equal(await listenerOf(host), '0.0.0.0:8080');
    await startNewVm(host, 3);
    await host.run('virsh start vm1; virsh destroy vm1');
    assert.match(await host.run(SETUP), /^Nothing to do/);
    assert.match(await host.run('ippool setup libvirt'), /^Nothing to do/);
  });

  it('a --name that drops an earlier name warns, and the advised command serves both names', async () => {
    const ask = (name: string) =>
      `curl -fsS --cacert /etc/ippool/server-ca.pem --resolve ${name}:8080:127.0.0.1 https://${name}:8080/readyz`;
    const output = await host.run(`${SETUP} --name new.example.com 2>&1`);
    await assertFails(host, ask('ippool.example.com'), /subject name/);

    const [, both] =
      /^Warning: .* ippool\.example\.com can no longer .* run: (.*)$/m.exec(output) ?? assert.fail(output);
    assert.doesNotMatch(await host.run(`${both} 2>&1`), /Warning/);
    await host.run(`${ask('ippool.example.com')}; ${ask('new.example.com')}`);
  });

  it('after setup server, the service accepts TLS on a newly added IP address without a restart, and requires a token there', async () => {
    await host.run('ip address add 10.50.0.11/32 dev lo');
    await host.machine.until(
      'curl -si --cacert /etc/ippool/server-ca.pem https://10.50.0.11:8080/api/v1/networks | grep "^HTTP/1.1 401"',
    );
  });

  it('after setup upgrade, a new VM still starts, and repeating setup server finds nothing to change', async () => {
    await host.run('ippool setup upgrade');
    await startNewVm(host, 4);
    assert.match(await host.run(SETUP), /^Nothing to do/);
  });

  it("if the server's TLS folder with its CA is deleted, repeating setup server reconnects the agent, and a new VM starts", async () => {
    await host.run(`rm -r /var/lib/ippool/tls; ${SETUP}; ippool stats`);
    await startNewVm(host, 5);
  });

  it('"setup server --undo" requires --force while a remote hypervisor uses the service, and keeps secrets and backups', async () => {
    await host.run(`jq '.host = "hv2" | .socket = "/run/hv2.sock" | .state_dir = "/var/lib/hv2" | .token_file = "/etc/ippool/admin.token"
      | .bindings = [{dnsmasq: "/var/lib/hv2-dnsmasq"}]' /etc/ippool/agent.json > hv2.json`);
    await host.machine.start('ippool agent --config hv2.json', 'hv2.log');
    await host.machine.until('ippool host list | grep hv2');
    const secrets = await host.run(SECRETS);
    await assertFails(host, `${SETUP} --undo`, /new VMs: hv2\./);
    assert.match(await host.run(`${SETUP} --undo --force`), /^1\. Listen only on 127\.0\.0\.1/);
    assert.equal(await listenerOf(host), '127.0.0.1:8080');
    assert.equal(
      await host.run('cat /etc/default/ippool; find /etc/systemd -name "ippool-backup*"'),
      'IPPOOL_STICKY=1h\n',
    );
    await host.run('ippool stats; ls /var/lib/ippool-backups/*');
    await startNewVm(host, 6);
    await host.run(SETUP);
    assert.equal(await host.run(SECRETS), secrets);
  });
});

describe('ippool setup server before setup libvirt', { skip }, () => {
  let host: Hypervisor;
  before(async () => {
    host = await Hypervisor.make();
  });
  after(() => host.stop());

  it('setup server starts no second service on a host that already uses a remote service', async () => {
    await host.run(
      `mkdir /etc/ippool; echo '{"server":"https://192.0.2.1:8080","bindings":[{"dnsmasq":"/a"}]}' > /etc/ippool/agent.json`,
    );
    await assertFails(host, SETUP, /uses the service at https:\/\/192\.0\.2\.1/);
    await host.run('rm /etc/ippool/agent.json');
  });

  it('"setup server" binds the service to loopback until the admin token is saved, even if the settings say 0.0.0.0', async () => {
    await host.run(
      'printf "IPPOOL_HOST=0.0.0.0\\nIPPOOL_INSECURE_NO_AUTH=true" > /etc/default/ippool; mkdir /etc/ippool/.admin.token.tmp',
    );
    assert.match(await host.run(`${SETUP} --port 9000 --dry-run`), /Start ippool\.service[^]*Create the token admin/);
    await assertFails(host, `${SETUP} --port 9000`, /admin\.token/);
    assert.equal(await listenerOf(host, 9000), '127.0.0.1:9000');
    await host.run(`rmdir /etc/ippool/.admin.token.tmp; ${SETUP} --port 9000`);
    assert.equal(await listenerOf(host, 9000), '0.0.0.0:9000');
  });

  it("after setup server, setup libvirt finds the local service even if root's saved login is deleted", async () => {
    await host.run('rm .config/ippool/login.json; ippool setup libvirt');
    await startNewVm(host, 1);
    assert.deepEqual(JSON.parse(await host.run(`${SETUP} --json`)).steps, ['Log root in to https://127.0.0.1:9000']);
  });

  it('undoing setup libvirt leaves the service that setup server has configured in place', async () => {
    await host.run('virsh undefine vm1; ippool setup libvirt --undo');
    assert.match(await host.run(SETUP), /^Nothing to do/);
  });

  it('"setup server --undo" configures a stopped service to listen only on 127.0.0.1, and does not start it', async () => {
    await host.run(`systemctl stop ippool; ${SETUP} --undo`);
    assert.equal(await listenerOf(host, 9000), undefined);
    await host.run('systemctl start ippool; ippool stats');
    assert.equal(await listenerOf(host, 9000), '127.0.0.1:9000');
  });
});

describe('ippool setup server after a restore', { skip }, () => {
  it('after a backup without tokens is restored, the service does not listen until setup server runs again', async (t) => {
    const host = await Hypervisor.make();
    t.after(() => host.stop());
    await host.run(`ippool setup libvirt; ippool backup early.backup; ${SETUP}`);
    const secrets = 'cat /etc/ippool/admin.token /var/lib/ippool/tls/*';
    const kept = await host.run(secrets);
    await host.run(`systemctl stop ippool; ippool restore early.backup --db /var/lib/ippool --replace
      chown -R --reference=/var/lib/ippool/ /var/lib/ippool/; systemctl start ippool || true`);
    assert.equal(await listenerOf(host), undefined);
    await host.run(SETUP);
    assert.equal(await listenerOf(host), '0.0.0.0:8080');
    assert.equal(await host.run(secrets), kept);
    await startNewVm(host, 1);
  });
});

describe('ippool setup server on Proxmox', { skip }, () => {
  const PROXMOX = 'ippool setup proxmox --bridge vmbr0 --range 10.1.0.100-10.1.0.110 --gateway 10.1.0.1';
  for (const [order, commands] of Object.entries({ before: [SETUP, PROXMOX], after: [PROXMOX, SETUP] })) {
    it(`a Proxmox VM gets its address if setup server runs ${order} setup proxmox, and the service also answers over IPv6`, async (t) => {
      const node = await makeNode('pve1');
      t.after(() => node.stop());
      await node.run(
        `ip link add vmbr0 up type bridge; ip address add 10.1.0.11/24 dev vmbr0; ip address add fd00::11 dev lo`,
      );
      for (const command of commands) await node.run(command);
      await node.run(
        `${create(100)}; qm start 100; curl -f --cacert /etc/ippool/server-ca.pem 'https://[fd00::11]:8080/readyz'`,
      );
      assert.equal(await node.lease('vmbr0', macOf(100)), '10.1.0.100');
    });
  }
});
