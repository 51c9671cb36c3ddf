import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { cached } from './cache.ts';

/** The folder of Debian's CNI plugins. @throws Error when they are not installed */
export function debianPlugins(): string {
  return existsSync('/usr/lib/cni/bridge') ? '/usr/lib/cni' : join(cached('cni'), 'usr/lib/cni');
}
