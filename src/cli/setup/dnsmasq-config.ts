import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Binding } from '../../agent/settings.ts';
import { configurationOf } from '../../dnsmasq/configuration.ts';
import { includeLine, serversFileLine } from '../../dnsmasq/format.ts';
import { defaultPidFile, findDnsmasq } from '../../dnsmasq/process.ts';
import { tagsText } from '../../dnsmasq/tags.ts';
import { textOf, writeFile } from './files.ts';
import type { Step } from './steps.ts';

// The agent leaves the ippool.conf of an earlier release alone, because a change needs a restart of dnsmasq. Setup may restart it.

/** The option for a domain, or for the host name of a guest. */
const NAME_OPTION = /,(?:option:domain-name|12)(?:,|$)/m;

/** Whether guests miss their host names because ippool.conf lacks the tags. */
export function withholdsHostNames({ dnsmasq: folder }: Binding): boolean {
  const [config, options] = [textOf(join(folder, 'ippool.conf')), join(folder, 'options')];
  if (config === undefined || /^conf-file=/m.test(config) || !existsSync(options)) return false;
  return readdirSync(options).some(
    (name) => name.startsWith('ippool-') && NAME_OPTION.test(textOf(join(options, name)) ?? ''),
  );
}

/** A restart of dnsmasq must follow. @param pending settings that dnsmasq will get then, such as the XML of a libvirt network */
export function configUpgradeSteps(binding: Binding, pending = ''): Step[] {
  if (!withholdsHostNames(binding)) return [];
  const { dnsmasq: folder, pid_file = defaultPidFile(folder) } = binding;
  const [config, tags, names] = [join(folder, 'ippool.conf'), join(folder, 'tags.conf'), join(folder, 'local-names')];
  const run = () => {
    if (!withholdsHostNames(binding)) return; // The restarted agent has rewritten it.
    const pid = findDnsmasq(pid_file);
    // dnsmasq does not start with a second servers-file.
    const hasNone =
      pid !== undefined && configurationOf(pid).serverFiles.length === 0 && !pending.includes('servers-file');
    if (!existsSync(tags)) writeFile(tags, tagsText());
    writeFile(config, [textOf(config), hasNone ? serversFileLine(names) : '', includeLine(tags)].join(''));
  };
  return [{ text: `Update ${config}, so that guests get their host names`, run }];
}
