// Runs VMs with QEMU on the bridge br0. Replace this file to drive another hypervisor.
import { execFile } from 'node:child_process';
import { readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { Allocation } from 'ippool/client';

const HERE = fileURLToPath(new URL('.', import.meta.url));
/** Has two files for each VM: ID.json with its allocation, and ID.pid. */
export const FOLDER = join(HERE, 'vms');

const run = promisify(execFile);

/** Creates or restarts a VM. The allocation is saved before the boot, so that {@link list} has every running VM. */
export async function boot(id: string, allocation: Allocation): Promise<void> {
  if ((await pidOf(id)) !== undefined) throw new Error(`${id} is already running`);
  const { ip, gateway, prefix_length, mac } = allocation;
  if (!mac) throw new Error(`ippool has no MAC for ${id}`);
  await writeFile(fileOf(id, 'new'), JSON.stringify(allocation), { flush: true });
  await rename(fileOf(id, 'new'), fileOf(id, 'json'));

  const tap = `tap${mac.replaceAll(':', '')}`;
  const netmask = [24, 16, 8, 0].map((shift) => ((2 ** 32 - 2 ** (32 - prefix_length)) >>> shift) & 255).join('.');
  const options = [
    ['-daemonize', '-display', 'none', '-m', '512', '-pidfile', fileOf(id, 'pid')],
    ['-kernel', join(HERE, 'vmlinuz'), '-initrd', join(HERE, 'initrd.cpio')],
    ['-append', `quiet ip=${ip}::${gateway ?? ''}:${netmask}:::off`],
    ['-nic', `tap,ifname=${tap},script=no,downscript=no,model=virtio-net-pci,mac=${mac}`],
  ];
  await run('qemu-system-x86_64', options.flat());
  await run('ip', ['link', 'set', tap, 'master', 'br0', 'up']);
}

/** Deletes a VM if it exists, and returns only when its guest has stopped. */
export async function remove(id: string): Promise<void> {
  const pid = await pidOf(id);
  if (pid !== undefined) process.kill(pid);
  while ((await pidOf(id)) !== undefined) await sleep(100);
  for (const extension of ['pid', 'json']) await rm(fileOf(id, extension), { force: true });
}

/** Returns the allocation with which a VM last booted. */
export async function find(id: string): Promise<Allocation | undefined> {
  const text = await readIfExists(fileOf(id, 'json'));
  return text === undefined ? undefined : (JSON.parse(text) as Allocation);
}

/** Returns the allocations of all VMs, including stopped ones. It must throw if it fails: an empty list says that all VMs are gone. */
export async function list(): Promise<(Allocation & { running: boolean })[]> {
  const vms = [];
  for (const name of await readdir(FOLDER)) {
    if (!name.endsWith('.json')) continue;
    const id = name.slice(0, -'.json'.length);
    const allocation = await find(id);
    if (allocation) vms.push({ ...allocation, running: (await pidOf(id)) !== undefined });
  }
  return vms;
}

function fileOf(id: string, extension: string): string {
  if (id.includes('/')) throw new Error(`${JSON.stringify(id)} is not the ID of a VM`);
  return join(FOLDER, `${id}.${extension}`);
}

/** Returns the process ID of a running VM. The ID in a stale file may belong to another program. */
async function pidOf(id: string): Promise<number | undefined> {
  const file = fileOf(id, 'pid');
  const pid = Number(await readIfExists(file));
  return pid && (await readIfExists(`/proc/${pid}/cmdline`))?.includes(file) ? pid : undefined;
}

async function readIfExists(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, 'utf8');
  } catch (error) {
    // ESRCH means that the process has ended while its file in /proc was read.
    if (['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code ?? '')) return undefined;
    throw error;
  }
}
