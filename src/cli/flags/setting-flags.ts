import { SERVE_SETTINGS } from '../../config/settings.ts';
import type { Completed, Flag } from '../parse/flag.ts';

const COMPLETED: Readonly<Record<string, Completed>> = {
  data: 'folder',
  socket: 'file',
  'tls-dir': 'folder',
  'tls-cert': 'file',
  'tls-key': 'file',
  'tls-client-ca': 'file',
  'etcd-ca': 'file',
  'etcd-cert': 'file',
  'etcd-key': 'file',
};

/** Each setting of `serve` has a flag of the same name. */
export const SETTING_FLAGS: readonly Flag[] = SERVE_SETTINGS.map((setting) => {
  const completes = COMPLETED[setting.name];
  return completes === undefined ? setting : { ...setting, completes };
});

/** Returns the flags of some settings, for a command that shares them with `serve`. */
export function settingFlags(...names: readonly string[]): Flag[] {
  return SETTING_FLAGS.filter(({ name }) => names.includes(name));
}
