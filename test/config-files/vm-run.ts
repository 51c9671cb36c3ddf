import { fileURLToPath } from 'node:url';
import type { Host } from '../features/hypervisors/dnsmasq/host.ts';
import { quoted } from '../support/programs/machine.ts';

export const VM_RUN = fileURLToPath(new URL('../../config/vm-run.sh', import.meta.url));

/** Puts vm-run.sh on a host's PATH. Instead of pausing between its two looks at a tap, `reap` runs the lines in the file `pause`. */
export function installVmRun(host: Host): void {
  host.install('vm-run.sh', quoted(VM_RUN));
  const sleep = '[ "$1" = 10 ] || exec /usr/bin/sleep "$@"; [ ! -e pause ] || sh -e pause';
  host.install('sleep', `sh -c ${quoted(sleep)} sleep`);
}
