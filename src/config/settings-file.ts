import { PoolError } from '../base/errors.ts';
import { isObject, readJson } from '../base/input/json.ts';
import { readSettingsText } from './input-file.ts';
import { SERVE_SETTINGS } from './settings.ts';

/**
 * Reads a file of settings: a JSON object with the names of the flags as keys. `null` means not set; keys that begin
 * with `//` are comments.
 *
 * @throws PoolError `usage` if the file cannot be read, is not a JSON object, or has an unknown key
 */
export function readSettingsFile(path: string): Readonly<Record<string, unknown>> {
  const parsed = readJson(readSettingsText(path, 'config'), path);
  if (!isObject(parsed)) {
    throw new PoolError('usage', `${path} must contain one JSON object`, { field: 'config' });
  }
  const settings = Object.entries(parsed).filter(([key]) => !key.startsWith('//'));
  const known = new Set<string>(SERVE_SETTINGS.map(({ name }) => name));
  const unknown = settings.find(([key]) => !known.has(key));
  if (unknown) {
    throw new PoolError('usage', `Unknown key "${unknown[0]}" in ${path}: see config/default.json for all keys`);
  }
  return Object.fromEntries(settings);
}
