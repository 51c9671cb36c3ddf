// Docker gives its containers the servers in /run/systemd/resolve/resolv.conf. A network's dnsmasq drops their queries, so it must
// never be listed there. Each test continues from the one before.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { SOURCE } from '../install/checkout.ts';
import { cached } from '../support/programs/cache.ts';
import { makeDockerHost, makeImage, missingDockerHost, startDocker } from './docker/engine.ts';
import type { RealHost } from './host.ts';
import { define } from './libvirt.ts';
import { installResolved, resolves } from './resolvers.ts';

const FOLDER = '/usr/local/lib/node_modules/ippool';
const SETUP = 'ippool setup libvirt';
const UPSTREAM = '192.0.2.53';
const UPSTREAM_UNIT = `[Service]
ExecStartPre=ip address replace ${UPSTREAM}/32 dev lo
ExecStart=dnsmasq --keep-in-foreground --no-resolv --bind-interfaces --listen-address=${UPSTREAM} --local=/#/ \\
  --host-record=www.example.com,192.0.2.80
[Install]
WantedBy=multi-user.target
`;

describe('DNS on a host with systemd-resolved, Docker, and libvirt', { skip: missingDockerHost() }, () => {
  let host: RealHost;
  before(async () => {
    host = await makeDockerHost({ checkout: SOURCE, node: process.execPath, resolvers: cached('real-host-resolvers') });
    await host.run(`mkdir -p ${FOLDER}; cd /srv/checkout; cp -r --parents dist config package.json scripts src/bin.cjs ${FOLDER}
      ln -s /srv/node /usr/bin; ln -s ${FOLDER}/src/bin.cjs /usr/local/bin/ippool`);
    await host.write('/etc/systemd/system/upstream.service', UPSTREAM_UNIT);
    await installResolved(host);
    await host.run(`echo DNS=${UPSTREAM} >> /etc/systemd/resolved.conf
      systemctl enable --now upstream; systemctl restart systemd-resolved`);
    await startDocker(host);
    await makeImage(host, 'busybox');
  });
  after(() => host.stop());

  const assertContainersResolve = async () => {
    const output = await host.run(`docker run --rm busybox sh -c 'cat /etc/resolv.conf; nslookup www.example.com'`);
    assert.deepEqual(output.match(/^nameserver .*/gm), [`nameserver ${UPSTREAM}`]);
    assert.match(output, /192\.0\.2\.80/);
  };
  /** Any change of a link's settings makes systemd-resolved write the file again, as a new DHCP lease or a VPN does. */
  const rewrite = () => host.run('resolvectl domain docker0 "~$RANDOM.test"');
  const untilUnregistered = (bridge: string) => host.until(`resolvectl dns ${bridge} | grep '):$'`);

  it('containers get only the DNS server of the host after setup, while no VM runs', async () => {
    assert.match(await host.run(SETUP), /VMs resolve as NAME/);
    await assertContainersResolve();
    assert.match(await host.run(SETUP), /^Nothing to do/);
  });

  for (const [number, type, source] of [
    [1, 'network', 'ippool'],
    [2, 'bridge', 'ippool0'],
  ] as const) {
    it(`the host resolves the only VM on the ${type} ${source}, and containers are unaffected while it runs and after it stops`, async () => {
      await define(host, number, type, source);
      await host.run(`virsh start --paused vm${number}`);
      await host.until(resolves(`vm${number}`, `10.20.0.${number + 1}`));
      await assertContainersResolve();
      await host.run(`virsh destroy vm${number}`);
      await untilUnregistered('ippool0');
      await rewrite();
      await assertContainersResolve();
    });
  }

  it('the host still resolves a VM after another has stopped', async () => {
    await host.run('virsh start --paused vm1; virsh start --paused vm2; virsh destroy vm2');
    await host.until('! pgrep -f "[h]ooks/.*/ippool"');
    await host.run(`${resolves('vm1', '10.20.0.2')}; virsh destroy vm1`);
    await untilUnregistered('ippool0');
  });

  it('setup removes a server that an earlier release has registered for a bridge without a carrier', async () => {
    await host.run('resolvectl dns ippool0 10.20.0.1');
    assert.match(await host.run(SETUP), /^1\. Tell systemd-resolved/);
    await assertContainersResolve();
  });

  it('containers are unaffected after a reboot, and the host resolves a VM once it starts', async () => {
    await host.reboot();
    await host.until('virsh net-info ippool | grep "Active: *yes"; resolvectl domain ippool0 | grep vm.internal');
    await assertContainersResolve();
    await host.run('virsh start --paused vm1');
    await host.until(resolves('vm1', '10.20.0.2'));
    await assertContainersResolve();
  });

  it("the host resolves a VM on libvirt's default network, whose bridge gets its carrier late because of STP", async () => {
    await host.run(`${SETUP} --adopt default --domain old.test --dedicated-domain`);
    await assertContainersResolve();
    await define(host, 3, 'network', 'default');
    // The next test plugs in a NIC, which needs ACPI.
    await host.run(`virsh dumpxml vm3 | sed 's|</os>|&<features><acpi/></features>|' > domain.xml
      virsh define domain.xml; virsh start --paused vm3`);
    await host.until('getent ahosts vm3 | grep -F 192.168.122.');
    await assertContainersResolve();
  });

  it('a NIC that is plugged into a running VM registers its network too', async () => {
    await host.run('virsh destroy vm1');
    await untilUnregistered('ippool0');
    await host.run('virsh attach-interface vm3 network ippool --model virtio');
    await host.until('resolvectl dns ippool0 | grep -F 10.20.0.1');
    await assertContainersResolve();
  });
});
