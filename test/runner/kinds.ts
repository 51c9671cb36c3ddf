import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { needsOnlyNode } from './tiers.ts';

/** Each of these keeps two cores busy, and has deadlines of its own that it misses when it gets much less. */
export type Kind = 'guest' | 'browser' | 'cluster';

/** A test has the kind of a module that it imports, directly or through other test code. */
export const MODULES: Readonly<Record<string, Kind>> = {
  'test/support/programs/guest.ts': 'guest',
  'test/real-host/host.ts': 'guest',
  'test/support/programs/chromium.ts': 'browser',
  'test/support/programs/own-members.ts': 'cluster',
  'test/config-files/compose-project.ts': 'cluster',
  'test/faults/cluster/forms.ts': 'cluster',
};

/** @returns undefined for a light test, which may run beside any other */
export function kindOf(file: string): Kind | undefined {
  if (needsOnlyNode(file)) return undefined;
  // The loop also visits the modules that it adds.
  const modules = new Set([file]);
  for (const module of modules) {
    if (module in MODULES) return MODULES[module];
    for (const imported of importsOf(module)) modules.add(imported);
  }
  return undefined;
}

function importsOf(file: string): string[] {
  const imports = readFileSync(file, 'utf8').matchAll(/^import (?!type )[^';]*'(\.[^']+)';$/gm);
  return [...imports]
    .map(([, path = '']) => join(dirname(file), path))
    .filter((path) => !path.startsWith('src/') && existsSync(path));
}
