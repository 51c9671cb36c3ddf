// Gives VMs their addresses for their whole life, and keeps working while ippool restarts.
import { randomUUID } from 'node:crypto';
import { ApiError, Client, type ReconcileResponse } from 'ippool/client';
import { createHostName, loadHostName } from './host-name.ts';
import { isTemporary, retry } from './retry.ts';
import * as vmm from './vmm.ts';

const ippool = new Client({
  server: process.env.IPPOOL_URL ?? 'http://127.0.0.1:8080',
  token: process.env.IPPOOL_TOKEN,
  // The timeout is short, so that a request without a response is repeated too.
  timeout: 10_000,
  onWarning: console.warn,
});
const GRACE_SECONDS = 600;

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
  await createHostName(vmm.FOLDER, hasVms);
  const host = await loadHostName(vmm.FOLDER);
  // Ask for the VM's last address, in case ippool has lost it.
  const last = await vmm.find(id);

  // The list goes first, also in a retry: if ippool has lost its data, it would otherwise hand out a running VM's address.
  const allocation = await retry(async (isLast) => {
    const result = await sendList(host, GRACE_SECONDS).catch((error: unknown) => {
      // A refused list stops no start, and neither does the rate limit of lists, which is lower than that of allocations.
      const isLimited = error instanceof ApiError && error.code === 'rate_limited';
      if (isTemporary(error) && !isLimited && !isLast) throw error;
      console.warn(`Starting ${id} although the list of VMs failed: ${(error as Error).message}`);
      return error instanceof ApiError ? error.details : {}; // A refused list has conflicts too.
    });
    await refuseSharedAddress(id, result);
    return ippool.ip.allocate({ vm_id: id, host, mac: 'auto', take_over, ...(last && { ip: last.ip }) });
  });
  await vmm.boot(id, allocation);
}

async function hasVms(host: string): Promise<boolean> {
  const { rows } = await retry(() => ippool.allocations.page({ host }, { limit: 1 }));
  return rows.length > 0;
}

/** After a restore, ippool may record an address for this VM that another guest has got since. */
async function refuseSharedAddress(id: string, { conflicts = [] }: Partial<ReconcileResponse>): Promise<void> {
  for (const { vm_id, problem, remedy } of conflicts.filter(({ owner }) => owner === id)) {
    const isRunning = (await vmm.list()).some((vm) => vm.vm_id === vm_id && vm.running);
    if (isRunning) throw new Error(`Cannot start ${id}: ${problem}. ${remedy}`);
  }
}

export async function destroy(id: string): Promise<void> {
  const host = await loadHostName(vmm.FOLDER);
  await vmm.remove(id); // First, because the next VM may get the address at once.

  try {
    await retry(async () => {
      // Between two attempts, a VM with this ID may have started.
      if (!(await vmm.find(id))) await ippool.ip.release(id, { host, ifExists: true });
    });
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
export async function cleanUp(grace_seconds = GRACE_SECONDS): Promise<void> {
  const result = await sendList(await loadHostName(vmm.FOLDER), grace_seconds);
  const { restored = [], conflicts = [], not_restored = [] } = result;
  for (const { ip, vm_id } of restored) console.log(`Restored ${ip} of ${vm_id}`);

  const problems = [
    ...conflicts.map(({ problem, remedy }) => `${problem}. ${remedy}`),
    ...not_restored.map(({ ip, vm_id, reason }) => `Cannot restore ${ip} of ${vm_id}: ${reason}`),
  ];
  if (problems.length > 0) throw new Error(problems.join('\n'));
}

/** The list may be empty, because the host's name was read from the same folder, which shows that it is mounted. */
async function sendList(host: string, grace_seconds: number): Promise<ReconcileResponse> {
  const live = await vmm.list();
  return ippool.reconcile({ host, live, complete: true, allow_empty: true, grace_seconds, dry_run: false });
}
