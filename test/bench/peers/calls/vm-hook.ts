import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { quoted } from '../../../support/programs/machine.ts';
import { ramdir } from '../../../support/ramdir.ts';
import { startCurl } from './curl.ts';
import type { Product } from './product.ts';

const SCRIPT = fileURLToPath(new URL('../../../../config/vm-hook.sh', import.meta.url));

/** The shipped script, with a server of its own. Its responses are saved in RAM, as they are in /run. */
export async function startVmHook(parent: { readonly folder: string }, held: number): Promise<Product> {
  const service = await startCurl(parent, held);
  const folder = mkdtempSync(join(ramdir(), 'ippool-hook-'));
  return {
    ...service,
    name: 'ippool, vm-hook.sh',
    note: 'vm-hook.sh: a start names the responses of all earlier calls, allocates, and saves the new response.',
    line: (n) => `IPPOOL_URL=${service.url} IPPOOL_RUN_DIR=${quoted(folder)} ${quoted(SCRIPT)} start vm-${n}`,
    success: /^IP='10\.1\./gm,
    async stop() {
      await service.stop();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
