import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Binding } from '../../../features/hypervisors/agent/settings.ts';
import { configurationOf } from '../../../features/hypervisors/dnsmasq/configuration.ts';
import { includeLine, serversFileLine } from '../../../features/hypervisors/dnsmasq/format.ts';
import { defaultPidFile, findDnsmasq } from '../../../features/hypervisors/dnsmasq/process.ts';
import { tagsText } from '../../../features/hypervisors/dnsmasq/tags.ts';
import { readTextIfExists, writeSetupFile } from '../files.ts';
import type { SetupStep } from '../steps.ts';

// Updates an ippool.conf that an earlier release has written. The agent puts off that update while it can, because the update needs a
// restart of dnsmasq, which only setup may do.

/** Matches the DHCP option for a domain name, or for the host name of a guest (option 12). */
const NAME_OPTION = /,(?:option:domain-name|12)(?:,|$)/m;

/** Whether guests do not get their host names, because ippool.conf does not include tags.conf. */
export function withholdsHostNames({ dnsmasq: folder }: Binding): boolean {
  const config = readTextIfExists(join(folder, 'ippool.conf'));
  const options = join(folder, 'options');
  if (config === undefined || /^conf-file=/m.test(config) || !existsSync(options)) return false;
  return readdirSync(options).some(
    (name) => name.startsWith('ippool-') && NAME_OPTION.test(readTextIfExists(join(options, name)) ?? ''),
  );
}

/**
 * Returns the step that updates ippool.conf. The caller must restart dnsmasq afterwards.
 *
 * @param pending other settings that dnsmasq will have after that restart, such as the XML of a libvirt network
 */
export function configUpgradeSteps(binding: Binding, pending = ''): SetupStep[] {
  if (!withholdsHostNames(binding)) return [];
  const { dnsmasq: folder, pid_file = defaultPidFile(folder) } = binding;
  const config = join(folder, 'ippool.conf');
  const tags = join(folder, 'tags.conf');
  const names = join(folder, 'local-names');
  const run = () => {
    if (!withholdsHostNames(binding)) return; // The restarted agent has rewritten it.
    const pid = findDnsmasq(pid_file);
    // Add a `servers-file` option only if dnsmasq has none yet, because it does not start with two.
    const hasNone =
      pid !== undefined && configurationOf(pid).serverFiles.length === 0 && !pending.includes('servers-file');
    if (!existsSync(tags)) writeSetupFile(tags, tagsText());
    writeSetupFile(
      config,
      [readTextIfExists(config), hasNone ? serversFileLine(names) : '', includeLine(tags)].join(''),
    );
  };
  return [{ text: `Update ${config}, so that guests get their host names`, run }];
}
