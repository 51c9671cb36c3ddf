import { Client } from '../../../src/client/client.ts';
import { runCli } from '../../support/cli.ts';
import { startServer } from '../../support/server.ts';

/** What {@link fill} leaves. */
export const COUNTS = { networks: 3, reservations: 2, allocations: 7, remembered: 2 };

/** A folder with every kind of state. */
export async function fill(dir: string): Promise<void> {
  const server = await startServer({ args: ['--data', dir] });
  const { ip, networks, allocations } = new Client({ server: server.url });
  await ip.allocate({ vm_id: 'vm-1', hostname: 'web-1' });
  await networks.add({ cidr: '10.1.0.0/16', name: 'blue', tags: ['a', 'b'], cooldown_seconds: 86_400 });
  await networks.add({ cidr: 'fd00:1::/64', name: 'six', sticky_seconds: 86_400 });
  const blue = { network: 'blue' };
  await networks.reserve('blue', { range: '10.1.9.0/24', reason: 'routers' });
  await networks.reserve('blue', { range: '10.1.8.1', reason: 'later', vm_id: 'vm-later' });
  await allocations.create({ ...blue, count: 5, description: 'a range', tags: ['lb'] });
  await allocations.create({ ...blue, vm_id: 'vm-2', nic: 'eth1', mac: '52:54:00:12:34:56', ttl: 86_400 });
  await allocations.create({ ...blue, ip: '10.1.8.1', vm_id: 'vm-later' });
  await allocations.create({ network: 'six', vm_id: 'vm-6', hostname: 'six' });
  await allocations.create({ network: 'six', prefix_length: 80, description: 'delegated' });
  for (const [network, vm_id] of [
    ['blue', 'vm-cool'],
    ['six', 'vm-sticky'],
  ] as const) {
    const { id } = await allocations.create({ network, vm_id });
    await allocations.release(id);
  }
  await allocations.create({ ...blue, description: 'nobody', hostname: 'free' });
  await server.stop();
}

/** The state of a folder as an export has it, in a fixed order. */
export async function exported(dir: string): Promise<unknown> {
  const { stdout } = await runCli(['journal', 'export', dir]);
  const { networks, allocations } = JSON.parse(stdout) as { networks: { id: string }[]; allocations: { ip: string }[] };
  const order = (a: string, b: string) => (a < b ? -1 : 1);
  return {
    networks: networks.sort((a, b) => order(a.id, b.id)),
    allocations: allocations.sort((a, b) => order(a.ip, b.ip)),
  };
}
