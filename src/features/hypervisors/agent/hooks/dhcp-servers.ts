import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TextLog } from '../../../../base/text-log.ts';
import { defaultPidFile } from '../../dnsmasq/process.ts';
import type { AgentSettings } from '../settings.ts';
import { STATE_FILES } from '../state-folder.ts';

/**
 * Tells the hooks where each dnsmasq is: one line with the folder of its DHCP entries, and one with its pid file. They need that to
 * withdraw the floating and expiring addresses of a VM that is forced to start while the agent is down.
 */
export function listDhcpServers({ state_dir, bindings }: AgentSettings, log: TextLog): void {
  const path = join(state_dir, STATE_FILES.dhcpServers);
  const lines = bindings.flatMap(({ dnsmasq, pid_file }) => [
    join(dnsmasq, 'dhcp'),
    pid_file ?? defaultPidFile(dnsmasq),
  ]);
  try {
    writeFileSync(path, `${lines.join('\n')}\n`, { flush: true });
  } catch (error) {
    log.warn(`Cannot write ${path}: ${(error as Error).message}. Make room on that disk, and restart the agent`);
  }
}
