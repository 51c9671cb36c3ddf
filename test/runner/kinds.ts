import { existsSync, readFileSync } from 'node:fs';
import { dirname, relative, resolve } from 'node:path';
import { needsOnlyNode } from './tiers.ts';

/** What a test starts, besides ordinary processes. A test that starts several of them has the first kind. */
const KINDS = ['guest', 'cluster'] as const;
export type Kind = (typeof KINDS)[number];

/** A test has the kind of a module that it imports, directly or through other test code. */
export const MODULES: Readonly<Record<string, Kind>> = {
  'test/support/programs/guest.ts': 'guest',
  'test/real-host/host.ts': 'guest',
  'test/support/programs/own-members.ts': 'cluster',
  'test/config-files/compose-project.ts': 'cluster',
  'test/faults/cluster/forms.ts': 'cluster',
};

export function kindOf(file: string): Kind | undefined {
  if (needsOnlyNode(file)) return undefined;
  const kinds = [...modulesOf(file)].map((module) => MODULES[module]);
  return KINDS.find((kind) => kinds.includes(kind));
}

/** Whether a file draws its cases at random, with fast-check or with `Random`. */
export function isPropertyTest(file: string): boolean {
  return [...modulesOf(file)].some((module) => /from 'fast-check'|new Random\(/.test(readFileSync(module, 'utf8')));
}

/** The file, and all test code that it imports. */
function modulesOf(file: string): Set<string> {
  // The loop also visits the modules that it adds.
  const modules = new Set([file]);
  for (const module of modules) for (const imported of importsOf(module)) modules.add(imported);
  return modules;
}

/** By file. Most tests import the same modules. */
const knownImports = new Map<string, string[]>();

function importsOf(file: string): string[] {
  const imports =
    knownImports.get(file) ??
    [...readFileSync(file, 'utf8').matchAll(/^import (?!type )[^';]*'([./][^']+)';/gm)]
      .map(([, path = '']) => relative('.', resolve(dirname(file), path)))
      .filter((path) => !path.startsWith('src/') && existsSync(path));
  knownImports.set(file, imports);
  return imports;
}
