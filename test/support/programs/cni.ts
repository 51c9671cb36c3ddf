import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { cached } from './cache.ts';

/** The folder of Debian's CNI plugins. @throws Error when they are not installed */
export function debianPlugins(): string {
  return existsSync('/usr/lib/cni/bridge') ? '/usr/lib/cni' : join(cached('cni'), 'usr/lib/cni');
}

/** The folder of conda-forge's CNI plugins, which are newer. @throws Error when they are not installed */
export function condaPlugins(): string {
  return join(cached('cnitool'), 'lib/cni');
}

/** The folder of plugins that support CNI 1.1.0. @throws Error when they are not installed */
export function currentPlugins(): string {
  return join(cached('cni-current'), 'usr/lib/cni');
}

/** Calls plugins through libcni, as a runtime does. @throws Error when it is not installed */
export function cnitool(): string {
  return join(cached('cnitool'), 'bin/cnitool');
}
