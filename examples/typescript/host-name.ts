import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { link, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';

const chosen = process.env.IPPOOL_HYPERVISOR;

/**
 * Stores the name under which ippool records the VMs of a folder, unless it has one. A new container thus keeps the name. It is
 * IPPOOL_HYPERVISOR, or else has a random part, which makes it differ for each copy of this program.
 */
export async function createHostName(folder: string, hasVms?: (host: string) => Promise<boolean>): Promise<void> {
  const file = join(folder, '.host');
  if (existsSync(file)) return;

  // If the folder is not mounted, its list would release that host's running VMs. But another first start may just have been faster.
  if (chosen && (await hasVms?.(chosen)) && !existsSync(file)) {
    throw new Error(
      `ippool has VMs of ${chosen}, but ${file} is missing. Mount its folder. Only if none of those VMs runs, write ${chosen} to that file.`,
    );
  }

  const suffix = randomBytes(4).toString('hex');
  const draft = `${file}.${suffix}`;
  const name = chosen || `${hostname()}-${suffix}`;
  await mkdir(folder, { recursive: true });
  await writeFile(draft, `${name}\n`, { flush: true });

  // If two processes get here at once, link lets only one of them choose the name.
  await link(draft, file).catch((error: unknown) => {
    if (!existsSync(file)) throw error;
  });
  await rm(draft);
}

export async function loadHostName(folder: string): Promise<string> {
  const file = join(folder, '.host');
  // The list of a folder that is not mounted is empty. That is harmless under a new random name, but would release a chosen host's VMs.
  if (chosen && !existsSync(file)) throw new Error(`${file} is missing. Start a VM first, or mount its folder.`);
  await createHostName(folder);

  const name = (await readFile(file, 'utf8')).trim();
  if (chosen && chosen !== name) console.warn(`IPPOOL_HYPERVISOR is ignored, because ${file} names the host ${name}.`);
  return name;
}
