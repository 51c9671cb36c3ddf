import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { link, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';

/**
 * Returns the name under which ippool records the VMs of a folder, and creates it on first use. It is stored with the VMs, so a new
 * container keeps it. Its random part makes it differ for each copy of this program.
 */
export async function loadHostName(folder: string): Promise<string> {
  const file = join(folder, '.host');
  if (!existsSync(file)) {
    const suffix = randomBytes(4).toString('hex');
    const draft = `${file}.${suffix}`;
    await mkdir(folder, { recursive: true });
    await writeFile(draft, `${hostname()}-${suffix}\n`, { flush: true });
    // If two processes get here at once, link lets only one of them choose the name.
    await link(draft, file).catch((error: unknown) => {
      if (!existsSync(file)) throw error;
    });
    await rm(draft);
  }
  return (await readFile(file, 'utf8')).trim();
}
