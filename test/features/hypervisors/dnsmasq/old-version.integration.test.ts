import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cached, isCached } from '../../../support/programs/cache.ts';
import { Host, missingHost, withLibrariesOf } from './host.ts';

describe('dnsmasq 2.85', { skip: missingHost() }, () => {
  if (!isCached('dnsmasq-2.85')) return;

  it("dnsmasq 2.85 stops resolving a VM's host name when the name is changed or the address is released", async (t) => {
    const host = await Host.make();
    t.after(() => host.machine.stop());
    host.install('dnsmasq', `${withLibrariesOf(cached('dnsmasq'))} ${cached('dnsmasq-2.85')}/usr/sbin/dnsmasq`);
    await host.run('ip link add br0 up type bridge; ip address add 10.88.0.1/24 dev br0');
    await host.serve('ippool serve --network 10.88.0.0/24 --data data --dnsmasq /var/lib/dnsmasq');
    await host.run('dnsmasq --conf-file=/var/lib/dnsmasq/ippool.conf --interface=br0 --bind-dynamic');
    const resolves = (name: string) => `busybox nslookup -type=A ${name} 10.88.0.1 | grep 'Address: 10.88.0.2'`;

    await host.run('ippool allocate --vm a --ip 10.88.0.2 --hostname first');
    await host.machine.until(resolves('first'));
    await host.run('ippool allocation update 10.88.0.2 --hostname second');
    await host.machine.until(`${resolves('second')} && ! ${resolves('first')}`);
    await host.run('ippool release --vm a');
    await host.machine.until(`! ${resolves('second')}`);
    assert.deepEqual(await host.resolve('PTR', '10.88.0.2'), []);
  });
});
