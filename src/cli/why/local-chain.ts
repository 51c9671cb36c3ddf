// What `ippool why` shows on a VM's host while the service is unreachable.
import type { LocalVmFacts } from '../../features/hypervisors/agent/vm-facts.ts';
import { nodeFetch } from '../../client/node-fetch.ts';
import { wrap } from '../help/wrap.ts';
import type { Output } from '../output/output.ts';
import { printable } from '../output/printable.ts';

const TIMEOUT_MS = 5000;
const TITLE_WIDTH = 'Next start'.length;
const STATES = {
  running: 'Running',
  stopped: 'Stopped',
  incoming: 'Migrating to this host',
  deleted: 'Deleted from the hypervisor',
  unknown: 'Not reported by the hypervisor',
} as const;

/**
 * Prints what this host's agent knows about a VM, or nothing if the agent does not answer or does not know the VM. In a pipe, the lines go
 * to standard error, because they are not the chain of checks that a script expects on standard output.
 */
export async function printLocalFacts(out: Output, socket: string, text: string): Promise<void> {
  for (const vm of await askAgent(socket, text)) {
    const title = vm.hostname === null ? vm.vm_id : `${vm.hostname} (${vm.vm_id})`;
    const lines = [
      wrap(printable(`VM ${title}, as this host's agent knows it:`), 0, out.columns),
      ...rowsOf(vm).map(
        ([name, value]) => `  ${name.padEnd(TITLE_WIDTH)}  ${wrap(printable(value), TITLE_WIDTH + 4, out.columns)}`,
      ),
      '',
    ].join('\n');
    if (out.stdout.isTTY === true) await out.line(lines);
    else out.note(lines);
  }
}

async function askAgent(socket: string, body: string): Promise<LocalVmFacts[]> {
  const request = { method: 'POST', headers: {}, body, signal: AbortSignal.timeout(TIMEOUT_MS) };
  try {
    const response = await nodeFetch(socket)('http://agent/find', request);
    const text = await response.text();
    return response.ok ? (JSON.parse(text) as LocalVmFacts[]) : [];
  } catch {
    return []; // only root can open the socket
  }
}

function rowsOf({ state, addresses, starts_without_service, refusal }: LocalVmFacts): (readonly [string, string])[] {
  const leaseOf = (isLeased: boolean) =>
    state !== 'running' ? '' : `; the guest has ${isLeased ? 'a' : 'no'} lease from this host`;
  const problems = new Set(addresses.flatMap(({ problem }) => problem ?? []));
  return [
    ['Guest', STATES[state]],
    ...(addresses.length === 0 ? [['Address', 'None on this host'] as const] : []),
    ...addresses.map(({ ip, mac, is_leased }) => ['Address', `${ip} for ${mac}${leaseOf(is_leased)}`] as const),
    ...[...problems].map((problem) => ['dnsmasq', problem] as const),
    ['Next start', starts_without_service ? 'Works without the service' : 'Needs the service'],
    ...(refusal === null ? [] : [['Refused', refusal] as const]),
  ];
}
