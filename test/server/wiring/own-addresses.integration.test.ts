import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { Host, missingHost } from '../../features/hypervisors/dnsmasq/host.ts';

/** A server with .2 and .4 of a network that has room for five VMs. The bridge has no carrier, as before the first VM starts. */
async function start(t: TestContext) {
  const host = await Host.make();
  t.after(() => host.machine.stop());
  await host.run(`ip link add br0 up type bridge
    for last in 2 4; do ip address add 172.16.0.$last/29 dev br0; done
    ip address add fd16::2/64 dev br0 nodad`);
  await host.serve('ippool serve --network 172.16.0.0/29');
  await host.machine.until('grep "ready on" ippool.log');

  const json = async (line: string) => JSON.parse(await host.run(`ippool ${line} --json`)) as Record<string, unknown>;
  return { host, allocate: async (flags: string) => (await json(`allocate ${flags}`)).ip };
}

describe('a server whose machine has addresses in its network', { skip: missingHost() }, () => {
  it("no VM gets one of the server's addresses, even if the network is otherwise full", async (t) => {
    const { host, allocate } = await start(t);
    assert.match(await host.run('ippool stats default --json'), /"first_available": ?"172\.16\.0\.3"/);
    const free = await host.run('ippool list default --free --json');
    assert.deepEqual(free.match(/(?<="range": ?")[^"]+/g), ['172.16.0.3', '172.16.0.5-172.16.0.6']);
    assert.match(await host.run('ippool address 172.16.0.4 --json'), /an address of the machine that runs ippool/);

    const given = [await allocate('--vm a'), await allocate('--vm b'), await allocate('--vm c')];
    assert.deepEqual(given, ['172.16.0.3', '172.16.0.5', '172.16.0.6']);
    assert.match(await host.run('ippool allocate --vm d 2>&1 || true'), /172\.16\.0\.2 is an address of the machine/);

    await host.run('ippool network add fd16::/64 --name six --gateway first');
    assert.equal(await allocate('--vm a -n six'), 'fd16::3');
  });

  it("a request can name the server's address, but does not get it back unasked", async (t) => {
    const { host, allocate } = await start(t);
    assert.equal(await allocate('--vm a --ip 172.16.0.2'), '172.16.0.2');
    const wish = `curl -sS --json '{"vm_id":"b","ip":"172.16.0.4"}' localhost:8080/api/v1/ip/allocate`;
    assert.match(await host.run(wish), /"ip":"172\.16\.0\.4"/);

    await host.run('ippool release 172.16.0.2');
    assert.equal(await allocate('--vm a'), '172.16.0.3');
  });

  it("another VRF can use the server's address", async (t) => {
    const { host, allocate } = await start(t);
    await host.run('ippool network add 172.16.0.0/29 --name blue --vrf blue --gateway first');
    assert.equal(await allocate('--vm a -n blue'), '172.16.0.2');
  });
});
