import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Host, missingHost } from '../../features/hypervisors/dnsmasq/host.ts';

describe('a server whose machine has addresses in its network', { skip: missingHost() }, () => {
  it('a server warns at startup if an address of its own machine could be allocated to a VM, and prints a command that prevents this', async (t) => {
    const host = await Host.make();
    t.after(() => host.machine.stop());
    // The bridge has no carrier, as before the first VM starts.
    await host.run(`ip link add br0 up type bridge
      for last in 1 2 9; do ip address add 172.16.0.$last/24 dev br0; done`);
    const serve = 'ippool serve --network 172.16.0.0/24 --exclude 172.16.0.9';
    await host.serve(serve);
    await host.machine.until('grep "ready on" ippool.log');
    const log = await host.run('cat ippool.log');
    const [, ips, remedy = ''] = /this machine uses (.*), which a VM may get .*Run: ([^"\n]+)/.exec(log) ?? [];
    assert.equal(ips, '172.16.0.2', log);

    await host.run(remedy);
    await host.crash();
    await host.serve(serve);
    await host.machine.until('grep "ready on" ippool.log');
    assert.doesNotMatch(await host.run('cat ippool.log'), /this machine uses/);
  });
});
