import { cpuMicroseconds } from '../machine.ts';
import type { BenchServer } from '../servers.ts';
import { type Answer, Wire } from '../wire.ts';

export const CONNECTIONS = 64;

interface Route {
  readonly name: string;
  readonly allocate: (wire: Wire, vm: string) => Promise<Answer>;
  /** @param allocated the response to the allocation */
  readonly release: (wire: Wire, vm: string, allocated: Answer) => Promise<Answer>;
}

const ROUTES: readonly Route[] = [
  {
    name: '/api/v1/ip',
    allocate: (wire, vm_id) => wire.ask('POST', '/ip/allocate', { vm_id }),
    release: (wire, vm) => wire.ask('DELETE', `/ip/release/${vm}`),
  },
  {
    name: '/api/v1/allocations',
    allocate: (wire, vm_id) => wire.ask('POST', '/allocations', { network: 'default', vm_id }),
    release: (wire, _vm, { text }) =>
      wire.ask('POST', `/allocations/${(JSON.parse(text) as { id: string }).id}/release`),
  },
];

/** Microseconds of server CPU for one request, by kind of request. */
export type Costs = Record<string, number>;

/**
 * On each route, allocates an address for each of these VMs, and then releases them all. All servers get each kind of request at the
 * same time, so that the scheduler alternates between them every few milliseconds, and a noisy neighbor slows them equally.
 */
export async function measureSlice(servers: readonly BenchServer[], vms: readonly string[]): Promise<Costs[]> {
  const targets = await Promise.all(
    servers.map(async ({ url, pid }) => ({
      pid,
      wires: await Promise.all(Array.from({ length: CONNECTIONS }, () => Wire.open(new URL(url)))),
      allocated: new Map<string, Answer>(),
      costs: {} as Costs,
    })),
  );
  const measure = (request: string, send: (wire: Wire, vm: string, allocated: Map<string, Answer>) => Promise<void>) =>
    Promise.all(
      targets.map(async ({ pid, wires, allocated, costs }) => {
        const waiting = vms.values();
        const before = cpuMicroseconds(pid);
        await Promise.all(
          wires.map(async (wire) => {
            for (const vm of waiting) await send(wire, vm, allocated);
          }),
        );
        costs[request] = (cpuMicroseconds(pid) - before) / vms.length;
      }),
    );
  try {
    for (const { name, allocate, release } of ROUTES) {
      await measure(`${name}: allocate`, async (wire, vm, allocated) => {
        allocated.set(vm, expect(await allocate(wire, vm), 201));
      });
      await measure(`${name}: release`, async (wire, vm, allocated) => {
        expect(await release(wire, vm, allocated.get(vm)!), 200, 204);
      });
    }
    return targets.map(({ costs }) => costs);
  } finally {
    for (const wire of targets.flatMap(({ wires }) => wires)) wire.close();
  }
}

function expect(answer: Answer, ...statuses: number[]): Answer {
  if (statuses.includes(answer.status)) return answer;
  throw new Error(`expected status ${statuses.join(' or ')}, but received ${answer.status}: ${answer.text}`);
}
