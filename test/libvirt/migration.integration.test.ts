// Two hosts on one segment, with one service that requires TLS and tokens. Each test continues from the one before.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { makeCertificates } from '../support/programs/certificates.ts';
import { Hypervisor, missingHypervisor, nicXml } from '../support/programs/hypervisor.ts';
import { brokenLinks } from './checks.ts';

const HV1 = '10.50.0.11';
const HV2 = '10.50.0.12';
const ROUTER = '10.50.0.1';
const IP = '10.50.0.100';
const ADMIN = 'a'.repeat(40);
const IPPOOL = `IPPOOL_TOKEN=${ADMIN} IPPOOL_SERVER=https://${HV1}:8080 IPPOOL_CACERT=ca.pem ippool`;
const UUID = '00000000-0000-4000-8000-000000000001';
const MAC = '52:54:00:00:00:01';

const migrate = (to: string, flags = '') =>
  `virsh migrate --live --persistent --undefinesource ${flags} web1 qemu+tcp://${to}/system tcp://${to}`;

describe('two libvirt hosts', { skip: missingHypervisor() }, () => {
  let hv1: Hypervisor;
  let hv2: Hypervisor;
  before(async () => {
    hv1 = await Hypervisor.make('hv1');
    hv2 = await Hypervisor.make('hv2');
    await Hypervisor.connect([hv1, hv2], [`${HV1}/24`, `${HV2}/24`]);
    hv1.write('admin.token', ADMIN);
    const { ca } = makeCertificates(hv1.machine.folder, { names: `IP:${HV1}` });
    hv2.write('ca.pem', readFileSync(ca, 'utf8'));
    const flags = '--host 0.0.0.0 --admin-token-file admin.token --tls-cert cert.pem --tls-key key.pem';
    await hv1.machine.start(`ippool serve ${flags}`, 'ippool.log');
    await hv2.machine.until(`${IPPOOL} status`);
  });
  after(() => Promise.all([hv1.stop(), hv2.stop()]));

  /** Waits until the service places the VM on a host, with its address and no pending migration. */
  const settledOn = (name: string) =>
    hv1.machine.until(`${IPPOOL} vm show ${UUID} --json |
      jq -e '.host == "${name}" and .migrating_to == null and [.nics[].addresses[].ip] == ["${IP}"]'`);

  /** Makes the guest renew its lease, and resolves with the server that has confirmed it. */
  async function renew(from: Hypervisor): Promise<string | undefined> {
    const before = (await from.inGuest(IP, 'cat /dhcp.log; kill -USR1 $(pidof udhcpc)')).length;
    await from.machine.until(`exec 3<>/dev/tcp/${IP}/23; echo 'tail -c +${before + 1} /dhcp.log' >&3; grep event <&3`);
    const log = (await from.inGuest(IP, 'cat /dhcp.log')).slice(before);
    assert.doesNotMatch(log, /deconfig|nak|discover/i);
    assert.match(log, new RegExp(`event renew ip=${IP} .* router=${ROUTER} `));
    return /event renew .* server=(\S+)/.exec(log)?.[1];
  }

  it('when two libvirt hosts share a bridged LAN, a VM gets its DHCP reply from its own host, and both hosts resolve its name', async () => {
    await hv1.run(`ip route add default via ${ROUTER}
      ${IPPOOL} setup libvirt --bridge br0 --range ${IP}-10.50.0.199 --domain vm.test`);
    const clone = await hv2.machine.run(`${IPPOOL} setup libvirt --bridge br0 --host hv1`);
    assert.match(clone.stderr, /already has a host named hv1/);
    // The second host never sees an admin token.
    hv2.write('host.token', await hv1.run(`${IPPOOL} token create hv2 --role allocator --own --quiet`));
    await hv2.run(
      `ippool setup libvirt --bridge br0 --server https://${HV1}:8080 --cacert ca.pem --token-file host.token`,
    );

    await hv1.defineGuest({ name: 'web1', uuid: UUID, nics: nicXml('bridge', 'br0', MAC) });
    await hv1.run('virsh start web1');
    assert.deepEqual(await hv1.resolve(HV1, 'web1.vm.test'), [IP]);
    await hv2.ping(IP);
    assert.match(await hv2.inGuest(IP, 'cat /dhcp.log'), new RegExp(`bound ip=${IP} server=${HV1} router=${ROUTER} `));
    await hv2.machine.until(`nslookup -type=A web1.vm.test ${HV2} | grep ${IP}`);
  });

  it("on a hypervisor without a local service, doctor checks the remote service that the agent's settings name", async () => {
    assert.deepEqual(await brokenLinks(hv2), []);
    const { stdout } = await hv2.machine.run('ippool doctor');
    assert.match(stdout, /^warning +Served certificate +expires in 0 days/m);
    assert.doesNotMatch(stdout, /Data folder/);
  });

  it("two hypervisors that serve a shared bridge leave a device that is not one of their VMs to the site's own DHCP server", async () => {
    await hv2.run(`ip netns add site; ip link add site type veth peer name eth0 netns site; ip link set site master br0 up
      ip -n site address add ${ROUTER}/24 dev eth0; ip -n site link set eth0 up
      ip netns exec site dnsmasq --conf-file=/dev/null --port=0 --no-ping --pid-file=/run/site.pid \\
        --dhcp-range=10.50.0.20,10.50.0.20 --dhcp-host='52:54:00:*:*:*,ignore'`);
    assert.equal(await hv1.lease('br0', '02:00:00:00:00:20'), '10.50.0.20');
  });

  it('a VM keeps its address and stays on the source host when a libvirt live migration is aborted', async () => {
    await hv1.machine.start(migrate(HV2, '--bandwidth 1'), 'migrate.log');
    await hv1.machine.until(`${IPPOOL} vm show ${UUID} --json | jq -e '.migrating_to == "hv2"'`);
    await hv1.machine.until(`virsh domjobinfo web1 | grep 'Memory processed: *[1-9]'`);
    await hv1.run('virsh domjobabort web1');
    await settledOn('hv1');
    assert.equal((await hv2.run('virsh list --all --name')).trim(), '');
    assert.equal(await renew(hv2), HV1);
  });

  it('a guest keeps its address through a live migration, and the target host answers its next DHCP renewal', async () => {
    await hv1.run(migrate(HV2, '--bandwidth 10000'));
    assert.equal((await hv1.run('virsh list --all --name')).trim(), '');
    await settledOn('hv2');
    await hv1.ping(IP);
    await hv1.machine.until(`! grep -r ${MAC} /var/lib/ippool-dnsmasq/bridge-br0/dhcp`);
    assert.equal(await renew(hv1), HV2);
    await settledOn('hv2');
    assert.deepEqual(await hv1.resolve(HV1, 'web1.vm.test'), [IP]);
  });

  it('two libvirt hosts use the same NAT subnet, each in a VRF of its own', async () => {
    await hv2.run(`virsh destroy web1; ${IPPOOL} token revoke hv2`);
    for (const host of [hv1, hv2]) {
      await host.run(`${IPPOOL} setup libvirt --name nat --cidr 192.168.122.0/24`);
      await host.define({ name: 'local', nics: nicXml('network', 'nat', MAC) });
      await host.run('virsh start local');
      assert.equal(await host.lease('ippool0', MAC), '192.168.122.2');
    }
    const networks = JSON.parse(await hv1.run(`${IPPOOL} network list --json`));
    const vrfs = networks.filter(({ cidr }) => cidr === '192.168.122.0/24').map(({ vrf }) => vrf);
    assert.deepEqual(vrfs.sort(), ['host-hv1', 'host-hv2']);
  });

  it("setup libvirt --undo of a host's NAT network removes that network from ippool, but not another host's NAT network", async () => {
    await hv2.run(`virsh destroy local; ${IPPOOL} setup libvirt --undo --name nat`);
    const networks = await hv2.run(`${IPPOOL} network list`);
    assert.match(networks, /host-hv1/);
    assert.doesNotMatch(networks, /host-hv2/);
    assert.deepEqual(await brokenLinks(hv2), []);
  });

  it("after setup libvirt --undo for one bridge of a host, the host's other networks keep working, and VMs on other hosts are unaffected", async () => {
    await hv1.run(
      `${IPPOOL} setup libvirt --undo --bridge br0; if systemctl is-active ippool-dnsmasq@br0; then false; fi`,
    );
    await settledOn('hv2');
    assert.equal(await hv1.lease('ippool0', MAC), '192.168.122.2');
    assert.doesNotMatch(await hv1.run('cat /etc/ippool/agent.json /etc/ippool/hook.conf'), /br0/);
  });
});
