import type { BenchServer } from '../servers.ts';
import { type Answer, Wire } from '../wire.ts';

/** The server is about a hundred times slower than usual, and compiles on its main thread. The machine may be busy too. */
const TIMEOUT_MS = 600_000;
/** Large enough to be parsed and answered in slices, and small enough for some requests to meet no garbage collection. */
const BULK = 1_000;

/** A kind of request whose instructions are counted. */
export interface Path {
  readonly name: string;
  readonly connections: number;
  /** The requests of the warm-up. */
  readonly warmUp: number;
  /** The requests of a sample. Most samples should contain no timer and no garbage collection. */
  readonly sample: number;
  readonly send: (wire: Wire, vms: Vms) => Promise<Answer>;
  readonly isExpected: (answer: Answer) => boolean;
}

const HOOK_ALLOCATION = {
  warmUp: 1_280,
  send: (wire, vms) => wire.ask('POST', '/ip/allocate', vms.add()),
  isExpected: ({ status }) => status === 201,
} satisfies Partial<Path>;

/** Every request is durable. The releases follow the allocations whose addresses they free. */
export const PATHS: readonly Path[] = [
  { name: "a hook's allocation", connections: 1, sample: 8, ...HOOK_ALLOCATION },
  { name: "a hook's allocation on 64 connections", connections: 64, sample: 64, ...HOOK_ALLOCATION },
  {
    name: "a hook's release",
    connections: 1,
    warmUp: 1_280,
    sample: 8,
    send: (wire, vms) => wire.ask('DELETE', `/ip/release/${vms.removeOldest()}`),
    isExpected: ({ status }) => status === 200,
  },
  {
    name: 'an allocation with the long call',
    connections: 1,
    warmUp: 1_280,
    sample: 8,
    send: (wire, vms) => wire.ask('POST', '/allocations', { network: 'default', ...vms.add() }),
    isExpected: ({ status }) => status === 201,
  },
  {
    name: `a bulk request for ${BULK} addresses`,
    connections: 1,
    warmUp: 20,
    sample: 1,
    send: (wire, vms) =>
      wire.ask('POST', '/allocations/bulk', {
        requests: Array.from({ length: BULK }, () => ({ network: 'default', ...vms.add() })),
      }),
    isExpected: ({ status, text }) => status === 200 && (JSON.parse(text) as { created: number }).created === BULK,
  },
];

/** The VMs that have an address. All IDs have the same length. */
class Vms {
  #oldest = 100_000;
  #next = this.#oldest;

  add(): { vm_id: string; hostname: string } {
    const vm = this.#next++;
    return { vm_id: `vm-${vm}`, hostname: `host-${vm}` };
  }

  removeOldest(): string {
    return `vm-${this.#oldest++}`;
  }
}

/** Sends requests in waves of one on each connection. */
export class Load {
  readonly #server: BenchServer;
  readonly #vms = new Vms();
  #wires: Wire[] = [];

  constructor(server: BenchServer) {
    this.#server = server;
  }

  async connect({ connections }: Path): Promise<void> {
    this.close();
    const url = new URL(this.#server.url);
    this.#wires = await Promise.all(Array.from({ length: connections }, () => Wire.open(url, TIMEOUT_MS)));
  }

  async send(path: Path, requests: number): Promise<void> {
    for (let sent = 0; sent < requests; sent += this.#wires.length) {
      // The server finds the whole wave at once, so the scheduler does not decide how many requests share a sync.
      if (this.#wires.length > 1) process.kill(this.#server.pid, 'SIGSTOP');
      const wave = this.#wires.map((wire) => path.send(wire, this.#vms));
      if (this.#wires.length > 1) process.kill(this.#server.pid, 'SIGCONT');
      const wrong = (await Promise.all(wave)).find((answer) => !path.isExpected(answer));
      if (wrong) throw new Error(`${path.name} failed with status ${wrong.status}: ${wrong.text.slice(0, 200)}`);
    }
  }

  close(): void {
    for (const wire of this.#wires) wire.close();
  }
}
