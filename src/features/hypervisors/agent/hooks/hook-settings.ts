import { readSettingsText } from '../../../../config/input-file.ts';
import { shellQuoted } from '../../../../base/shell-quote.ts';
import { type AgentSettings, DEFAULT_STATE_DIR, isFiltered } from '../settings.ts';

/** Where the hooks in config/libvirt/ and config/proxmox/ look for their settings. */
export const HOOK_SETTINGS_PATH = '/etc/ippool/hook.conf';

const ENTITIES: Readonly<Record<string, string>> = { '&': 'amp', '<': 'lt', '>': 'gt', '"': 'quot', "'": 'apos' };

type HookSource = Pick<AgentSettings, 'socket' | 'bindings'> & { readonly state_dir?: string };

/** Matches the only setting that an operator may add to the file: how long the hook waits. */
const WAIT = /^IPPOOL_HOOK_WAIT=(?:\d+|'\d+'|"\d+")$/m;

/** The text of the installed file. It is empty if the file cannot be read or is not Unicode, so that setup replaces it. */
export function installedHookSettings(path = HOOK_SETTINGS_PATH): string {
  try {
    return readSettingsText(path, 'hook.conf');
  } catch {
    return '';
  }
}

/**
 * Returns the hook's settings in shell syntax. They tell the hook which domains cannot start without the agent.
 *
 * @param installed the text of the current file, whose IPPOOL_HOOK_WAIT is kept
 */
export function hookSettings({ socket, bindings, state_dir = DEFAULT_STATE_DIR }: HookSource, installed = ''): string {
  const names = (key: 'libvirt_network' | 'bridge') => bindings.flatMap((binding) => binding[key] ?? []);
  return [
    '# Settings of the hook, which ippool setup derives from those of the agent.',
    `IPPOOL_HOOK_SOCKET=${shellQuoted(socket)}`,
    `IPPOOL_HOOK_NETWORKS=${shellQuoted(names('libvirt_network').map(asInXml).join('\n'))}`,
    `IPPOOL_HOOK_BRIDGES=${shellQuoted(names('bridge').map(asInXml).join('\n'))}`,
    ...(state_dir === DEFAULT_STATE_DIR ? [] : [`IPPOOL_HOOK_STATE=${shellQuoted(state_dir)}`]),
    ...(bindings.some(isFiltered) ? ['IPPOOL_HOOK_FILTER=yes'] : []),
    ...(WAIT.exec(installed) ?? []),
    '',
  ].join('\n');
}

/** Whether an installed file has these settings. Its heading does not count. */
export function matchesHookSettings(text: string, settings: HookSource): boolean {
  const withoutHeading = (each: string) => each.replace(/^#.*\n/, '');
  return withoutHeading(text) === withoutHeading(hookSettings(settings, text));
}

/** The hook searches the XML for a name, so the name must be escaped exactly as libvirt does it. */
function asInXml(name: string): string {
  return name.replaceAll(/[&<>"']/g, (character) => `&${ENTITIES[character] ?? ''};`);
}
