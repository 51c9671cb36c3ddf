import { existsSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { bundle } from '../../support/bundle.ts';
import { type Server, startServer } from '../../support/server.ts';

/** The modules that the surface comes from, each with its paths below `src/`: first the current one, then that of earlier releases. */
const SOURCES = {
  cli: ['cli/cli.ts'],
  command: ['cli/command.ts'],
  commands: ['cli/commands.ts'],
  exit: ['cli/exit.ts'],
  serveFlags: ['cli/flags/serve-flags.ts', 'cli/serve-flags.ts'],
  clientErrors: ['client/errors.ts'],
  load: ['config/load.ts', 'config.ts'],
  settings: ['config/settings.ts', 'settings.ts'],
  httpErrors: ['http/errors.ts'],
};

const bundles = new Map<string, Promise<string>>();

/** Imports a module of a checkout. The first call bundles them all, which is several times cheaper than loading them with tsx. */
export async function importSource<Module>(root: string, name: keyof typeof SOURCES): Promise<Module> {
  const folder = bundles.get(root) ?? bundleSources(root);
  bundles.set(root, folder);
  return import(pathToFileURL(join(await folder, `${name}.mjs`)).href) as Promise<Module>;
}

async function bundleSources(root: string): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-sources-'));
  process.on('exit', () => rmSync(folder, { recursive: true }));
  const entries = Object.entries(SOURCES).map(([name, paths]) => [name, findSource(root, paths)] as const);
  await bundle(Object.fromEntries(entries), folder);
  // A release runs with its own packages.
  rmSync(join(folder, 'node_modules'), { force: true });
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
  return folder;
}

/** Imports an entry of a built checkout's `exports`, as a program that depends on it would. */
export function importExport<Module>(root: string, name: string): Promise<Module> {
  return import(pathToFileURL(createRequire(join(root, 'package.json')).resolve(name)).href) as Promise<Module>;
}

/** Whether a checkout has a file or a folder below `src/`. */
export function hasSource(root: string, path: string): boolean {
  return existsSync(join(root, 'src', path));
}

/** The first of these files below `src/` that a checkout has. */
export function findSource(root: string, paths: readonly string[]): string {
  return join(root, 'src', paths.find((path) => hasSource(root, path)) ?? paths.join(' or '));
}

/** Runs the built server of a checkout until `use` has finished. */
export async function withServer<T>(root: string, args: string[], use: (server: Server) => Promise<T>): Promise<T> {
  const server = await startServer({ command: [process.execPath, join(root, 'dist/main.js')], args });
  try {
    return await use(server);
  } finally {
    await server.kill('SIGKILL');
  }
}
