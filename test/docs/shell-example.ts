import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pageText } from '../support/page.ts';
import { KERNEL_FLAGS } from '../support/programs/guest.ts';

/** Copies the scripts of examples/shell into a folder. An emulated guest needs further flags to boot reliably on a busy machine. */
export function copyShellExample(folder: string): void {
  cpSync(new URL('../../examples/shell', import.meta.url), folder, { recursive: true });
  writeFileSync(join(folder, 'start-vm.sh'), pageText('examples/shell/start-vm.sh').replace('quiet', KERNEL_FLAGS));
  // A retry after a stall of the machine would change what the scripts print.
  writeFileSync(
    join(folder, 'common.sh'),
    pageText('examples/shell/common.sh').replace('--max-time 10', '--max-time 100'),
  );
}
