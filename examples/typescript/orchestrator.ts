// Gives VMs their addresses for their whole life, and keeps working while ippool restarts.
import { randomUUID } from 'node:crypto';
import { ApiError, Client } from 'ippool/client';
import { loadHostName } from './host-name.ts';
import * as vmm from './vmm.ts';

const ippool = new Client({
  server: process.env.IPPOOL_URL ?? 'http://127.0.0.1:8080',
  token: process.env.IPPOOL_TOKEN,
  // The timeout is shorter than retryFor, so that a request without a response is repeated too.
  timeout: 10_000,
  retryFor: 60_000,
  onWarning: console.warn,
});
const host = await loadHostName(vmm.FOLDER);

/** Returns the new VM's ID, or undefined if the pool is full. */
export async function create(): Promise<string | undefined> {
  const id = randomUUID();
  try {
    await start(id);
    return id;
  } catch (error) {
    if (error instanceof ApiError && error.code === 'pool_exhausted') return undefined;
    await vmm.remove(id); // The clean-up then releases the address.
    throw error;
  }
}

/** Also restarts a VM, with the same address. A VM of another host is refused, unless `take_over` says that it has stopped there. */
export async function start(id: string, { take_over = false } = {}): Promise<void> {
  // Ask for the VM's last address, in case ippool has lost it.
  const last = await vmm.find(id);
  await vmm.boot(
    id,
    await ippool.ip.allocate({ vm_id: id, host, mac: 'auto', take_over, ...(last && { ip: last.ip }) }),
  );
}

export async function destroy(id: string): Promise<void> {
  await vmm.remove(id); // First, because the next VM may get the address at once.
  try {
    await ippool.ip.release(id, { host, ifExists: true });
  } catch (error) {
    // A VM that another host has taken over keeps its address.
    if (!(error instanceof ApiError && error.code === 'host_mismatch')) throw error;
  }
}

/**
 * Sends the list of all VMs; call it every minute. ippool brings back addresses that it has lost, and releases those of VMs that have been
 * missing for the grace period.
 *
 * @throws Error if a VM shares its address with another, or its address cannot be brought back
 */
export async function cleanUp(grace_seconds = 600): Promise<void> {
  const live = await vmm.list();
  const result = await ippool.reconcile({ host, live, complete: true, grace_seconds, dry_run: false });
  const { restored = [], conflicts = [], not_restored = [] } = result;
  for (const { ip, vm_id } of restored) console.log(`Restored ${ip} of ${vm_id}`);
  const problems = [
    ...conflicts.map(({ problem, remedy }) => `${problem}. ${remedy}`),
    ...not_restored.map(({ ip, vm_id, reason }) => `Cannot restore ${ip} of ${vm_id}: ${reason}`),
  ];
  if (problems.length > 0) throw new Error(problems.join('\n'));
}
