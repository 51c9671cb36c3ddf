import assert from 'node:assert/strict';
import { symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, it } from 'node:test';
import { installVmRun, VM_RUN } from '../config-files/vm-run.ts';
import { Host } from '../features/hypervisors/dnsmasq/host.ts';
import { installQemu, missingQemu } from '../features/hypervisors/dnsmasq/qemu.ts';
import { pageText } from '../support/page.ts';
import { cached } from '../support/programs/cache.ts';
import { KERNEL_FLAGS } from '../support/programs/guest.ts';
import { quoted } from '../support/programs/machine.ts';
import { missingProgram, missingTools } from '../support/programs/tools.ts';
import { scriptOf } from './guide-script.ts';
import { copyShellExample } from './shell-example.ts';
import { followOn } from './terminal.ts';

const PAGE = 'docs/guides/microvms.md';

const skip = missingQemu() || missingTools({ iptables: 'iptables' }) || missingProgram(() => cached('nftables'));

describe(PAGE, { skip }, () => {
  it('the microVM guide keeps the default boot parameters that make Firecracker exit after a panic', () => {
    assert.match(pageText(PAGE), /"boot_args": ".*reboot=k panic=1 /);
  });

  it("the microVM guide's examples for a bridge, NAT, and cloning work even if the firewall drops forwarded packets, as Docker's does", async (t) => {
    const host = await Host.make(['nft', 'iptables'], ['nftables']);
    t.after(() => host.machine.stop());
    await installQemu(host);
    installVmRun(host);
    host.install('vm-clone.sh', quoted(join(dirname(VM_RUN), 'vm-clone.sh')));
    copyShellExample(host.machine.folder);
    symlinkSync(dirname(VM_RUN), join(host.machine.folder, 'config'));
    await host.run('iptables -P FORWARD DROP; sysctl -w net.bridge.bridge-nf-call-iptables=1');
    const [, flags] = /^npm start -- (.*)/m.exec(pageText('README.md')) ?? [];
    await host.serve(`ippool serve ${flags}`);

    // An emulated guest needs these flags to boot reliably on a busy machine.
    const script = ['README.md', 'docs/start/sidecar.md', PAGE]
      .flatMap(scriptOf)
      .map((step) => ('name' in step ? { ...step, content: step.content.replace('quiet', KERNEL_FLAGS) } : step));
    await followOn(host.machine, script);
    const running = async () => (await host.run('ippool list --json | jq -r ".[].vm_id" | sort')).split('\n', 2);

    // A jailer's user can open the clone's tap.
    const jailed = "vm-clone.sh --user 123 sh -c 'echo $VM_IP $(cat /sys/class/net/tap0/owner)'";
    assert.equal(await host.run(`IPPOOL_VM_NETWORK=micro vm-run.sh run probe -- ${jailed}`), '192.168.241.2 123\n');

    // The outside has no route back to the VMs, so it can answer only masqueraded packets.
    await host.run(`ip netns add outside; ip link add wan up type veth peer name eth0 netns outside
      ip address add 198.51.100.1/24 dev wan
      nsenter --net=/run/netns/outside sh -c 'ip link set eth0 up; ip address add 198.51.100.2/24 dev eth0'`);
    const ping = (from: string, to: string) => `echo 'ping -c 1 -W 2 ${to}' | busybox nc ${from} 23`;
    for (const vm of ['10.200.0.2', '10.200.0.6']) {
      await host.machine.until(`${ping(vm, '198.51.100.2')} | grep '1 packets received'`);
    }
    assert.match(await host.run(ping('10.200.0.2', '10.200.0.6')), /0 packets received/);

    // Two ports of the bridge reach each other.
    await host.run(`for n in 201 202; do
      ip netns add port$n; ip link add port$n master br0 up type veth peer name eth0 netns port$n
      nsenter --net=/run/netns/port$n sh -c "ip link set eth0 up; ip address add 172.16.0.$n/24 dev eth0"; done`);
    await host.machine.until('nsenter --net=/run/netns/port201 ping -c 1 -W 2 172.16.0.202');

    // The clone's VMM, and only it, finds the tap in /sys. It still has the control groups.
    const sys = '/proc/$(pgrep --newest qemu-system)/root/sys';
    await host.run(`test -e ${sys}/class/net/tap0; test ! -e /sys/class/net/uplink`);
    assert.equal(await host.run(`ls ${sys}/fs/cgroup`), await host.run('ls /sys/fs/cgroup'));

    // Without its lock, the clone is still known to be alive by its veth pair.
    await host.run('rm /run/ippool-vm-run/*; vm-run.sh reap');
    assert.deepEqual(await running(), ['clone1', 'job1']);
    await host.run('kill -9 $(pgrep qemu-system)');
    await host.machine.until('vm-run.sh reap && [ "$(curl -s localhost:8080/api/v1/allocations)" = "[]" ]');
    assert.doesNotMatch(await host.run('ip link'), /vm-/);
  });
});
