import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { readTextIfExists } from '../setup/files.ts';

/** The lines that dnsmasq reads from one of the agent's folders. */
export function servedLines(dir: string, part: 'dhcp' | 'hosts' | 'options'): string[] {
  const folder = join(dir, part);
  const names = existsSync(folder) ? readdirSync(folder).filter((name) => !name.startsWith('.')) : [];
  return names.flatMap((name) => readTextIfExists(join(folder, name))?.match(/.+/g) ?? []);
}
