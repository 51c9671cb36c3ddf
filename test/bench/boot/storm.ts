// Usage: storm.ts FIRST COUNT. Starts that many VMs at once from the guests' side of the bridge, and prints a Storm as JSON.
import { execFile } from 'node:child_process';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { macOf } from '../../features/hypervisors/agent/libvirt/xml.ts';
import { type Spread, spreadOf } from '../spread.ts';
import { HOOK, inputOf } from './calls.ts';
import { DhcpClient } from './dhcp-client.ts';

export interface Storm {
  readonly starts: number;
  /** The messages of the hooks that failed. */
  readonly refusals: readonly string[];
  /** The guests whose first DISCOVER led to a lease of the address that the hook printed. */
  readonly answered: number;
  readonly addresses: number;
  readonly seconds: number;
  readonly hookMs: Spread;
  readonly leaseMs: Spread;
}

const [first = 0, starts = 0] = process.argv.slice(2).map(Number);
const client = await DhcpClient.open();
const refusals: string[] = [];
const leases: string[] = [];
const hookMs: number[] = [];
const leaseMs: number[] = [];

function hook(operation: string, input: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = execFile(HOOK, ['vm', operation, 'begin', '-'], (error, stdout, stderr) =>
      error ? reject(new Error(stderr || error.message)) : resolve(stdout),
    );
    child.stdin!.end(input);
  });
}

/** A real guest needs seconds to boot. This one asks as soon as the hook that allocates has returned. */
async function start(number: number): Promise<void> {
  const { domain, port } = inputOf(number);
  const began = performance.now();
  const variables = await hook('prepare', domain);
  const prepared = performance.now();
  const ip = await client.lease(macOf(number));
  hookMs.push(prepared - began);
  leaseMs.push(performance.now() - prepared);
  if (ip !== undefined && variables.includes(`VM_NIC0_IP='${ip}'`)) leases.push(ip);
  await hook('port-created', port);
}

const began = performance.now();
const running: Promise<unknown>[] = [];
for (let number = first; number < first + starts; number++) {
  running.push(start(number).catch((error: unknown) => refusals.push((error as Error).message.trim())));
  await nextTurn(); // so that the first guests can ask while the others start
}
await Promise.all(running);
client.close();
const storm: Storm = {
  starts,
  refusals,
  answered: leases.length,
  addresses: new Set(leases).size,
  seconds: (performance.now() - began) / 1000,
  hookMs: spreadOf(hookMs),
  leaseMs: spreadOf(leaseMs),
};
process.stdout.write(JSON.stringify(storm));
