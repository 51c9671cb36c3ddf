import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { installVmRun } from '../config-files/vm-run.ts';
import { Host } from '../dnsmasq/host.ts';
import { installQemu, missingQemu } from '../dnsmasq/qemu.ts';
import { cached } from '../support/programs/cache.ts';
import { KERNEL_FLAGS } from '../support/programs/guest.ts';
import { missingProgram } from '../support/programs/tools.ts';
import { scriptOf } from './guide-script.ts';
import { followOn } from './terminal.ts';

const PAGE = 'docs/guides/microvms.md';

describe(PAGE, { skip: missingQemu() || missingProgram(() => cached('nftables')) }, () => {
  it('boots guests on a bridge, in a subnet with NAT, and as a clone', async (t) => {
    const host = await Host.make(['nft'], ['nftables']);
    t.after(() => host.machine.stop());
    await installQemu(host);
    installVmRun(host);
    await host.serve('ippool serve');

    // An emulated guest needs these flags to boot reliably on a busy machine.
    const script = scriptOf(PAGE).map((step) =>
      'name' in step ? { ...step, content: step.content.replace('quiet', KERNEL_FLAGS) } : step,
    );
    await followOn(host.machine, script);
    const running = async () => (await host.run('ippool list --json | jq -r ".[].vm_id" | sort')).split('\n', 2);

    // The outside has no route back to the VMs, so it can answer only masqueraded packets.
    await host.run(`ip netns add outside; ip link add wan up type veth peer name eth0 netns outside
      ip address add 198.51.100.1/24 dev wan
      nsenter --net=/run/netns/outside sh -c 'ip link set eth0 up; ip address add 198.51.100.2/24 dev eth0'`);
    const ping = (from: string, to: string) => `echo 'ping -c 1 -W 2 ${to}' | busybox nc ${from} 23`;
    for (const vm of ['10.200.0.2', '10.200.0.6'])
      await host.machine.until(`${ping(vm, '198.51.100.2')} | grep '1 packets received'`);
    assert.match(await host.run(ping('10.200.0.2', '10.200.0.6')), /0 packets received/);

    // Without its lock, the clone is still known to be alive by its veth pair.
    await host.run('rm /run/ippool-vm-run/*; vm-run.sh reap');
    assert.deepEqual(await running(), ['clone1', 'job1']);
    await host.run('kill -9 $(pgrep qemu-system)');
    await host.machine.until('vm-run.sh reap && [ "$(curl -s localhost:8080/api/v1/allocations)" = "[]" ]');
    assert.doesNotMatch(await host.run('ip link'), /vm-/);
  });
});
