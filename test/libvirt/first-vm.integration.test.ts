// The life of a VM with real libvirtd, dnsmasq, and a small guest that boots quickly. Each test continues from the one before.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Hypervisor, missingHypervisor, nicXml } from '../support/programs/hypervisor.ts';
import { CAP_KILL, CAP_NET_ADMIN, capabilitiesOf, processStatus } from './checks.ts';

const GATEWAY = '10.20.0.1';
const IP = '10.20.0.2';

describe('the first VM', { skip: missingHypervisor() }, () => {
  let host: Hypervisor;
  before(async () => (host = await Hypervisor.make('hv1', ['virt-install'])));
  after(() => host.stop());

  /** The name resolves at once, and the guest gets its address with one DISCOVER. */
  async function boot(name: string): Promise<void> {
    await host.run(`virsh start ${name}`);
    assert.deepEqual(await host.resolve(GATEWAY, `${name}.vm.internal`), [IP]);
    await host.ping(IP);
    const log = await host.inGuest(IP, 'cat /dhcp.log');
    assert.equal(log.match(/discover/g)?.length, 1, log);
    assert.ok(
      log.includes(`bound ip=${IP} server=${GATEWAY} router=${GATEWAY} dns=${GATEWAY} domain=vm.internal`),
      log,
    );
  }

  it('a VM that is created with virt-install right after ippool setup libvirt answers a ping at its address', async () => {
    await host.run(`ippool setup libvirt; truncate --size 1M web1.raw
      virt-install --name web1 --memory 1024 --osinfo linux2020 --import --noautoconsole --disk web1.raw --network network=ippool`);
    await host.ping(IP);
  });

  it('after setup libvirt, the agent runs with only CAP_KILL and CAP_NET_ADMIN, and the service with no capabilities', async () => {
    assert.equal(await capabilitiesOf(host, 'ippool-agent'), CAP_KILL | CAP_NET_ADMIN);
    assert.equal(await capabilitiesOf(host, 'ippool'), 0n);
    const [user] = (await processStatus(host, 'ippool', 'Uid')).split('\t');
    const asService = `setpriv --reuid ${user} --regid ${user} --clear-groups`;
    await host.run(`if ${asService} kill -0 $(cat /run/libvirt/network/ippool.pid); then false; fi`);
    assert.equal(await host.run(`find /var/lib/ippool-dnsmasq ! -user root -o -perm /022`), '');
  });

  it('a libvirt VM keeps its address when it is stopped and started again', async () => {
    await host.run('virsh destroy web1');
    assert.match(await host.run('ippool list'), /10\.20\.0\.2 /);
    await boot('web1');
  });

  it('a libvirt VM boots with its address after the service and the agent are killed and only the agent is restarted', async () => {
    await host.run('kill -9 $(cat ippool.service.pid ippool-agent.service.pid)');
    await host.machine.until('! systemctl is-active ippool && ! systemctl is-active ippool-agent');
    await host.run('systemctl start ippool-agent; virsh destroy web1');
    await boot('web1');
    assert.match(await host.run('systemctl start ippool; ippool list'), /10\.20\.0\.2 /);
  });

  it('after the first API token is created, running setup again gives the agent a limited token, and a VM boots with its address', async () => {
    await host.run('ippool token create admin --role admin --quiet > admin.token');
    assert.match((await host.machine.run('ippool doctor')).stdout, /^problem +Agent to service .* needs a token/m);
    const asAdmin = 'IPPOOL_TOKEN=$(cat admin.token) ippool';
    await host.run(`${asAdmin} setup libvirt`);

    const tokens = JSON.parse(await host.run(`${asAdmin} token list --json`));
    const { id } = JSON.parse(await host.run(`${asAdmin} network show ippool --json`));
    const { role, own, networks } = tokens.find(({ name }) => name === 'hv1');
    assert.deepEqual({ role, own, networks }, { role: 'allocator', own: true, networks: [id] });
    assert.equal(
      await host.run('stat -c %a /etc/ippool/agent.token; grep -rlFf admin.token /etc/ippool || true'),
      '600\n',
    );
    await host.run('virsh destroy web1');
    await boot('web1');
  });

  it('a VM that could not start in a full network boots once virsh undefine of another VM has freed an address', async () => {
    // The next VM has no other address to choose from.
    await host.run(`IPPOOL_TOKEN=$(cat admin.token) ippool network update ippool --range ${IP}`);
    await host.defineGuest({ name: 'web2', nics: nicXml('network', 'ippool', '52:54:00:00:00:02') });
    const refused = await host.machine.run('virsh start web2');
    assert.match(refused.stderr, /ippool: .*No available IPs/);

    await host.run('virsh destroy web1; virsh undefine web1');
    await host.machine.until(`! IPPOOL_TOKEN=$(cat admin.token) ippool list | grep web1`);
    await boot('web2');
    assert.deepEqual(await host.resolve(GATEWAY, 'web1.vm.internal'), []);
  });
});
