import { mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import { bundle } from '../../support/bundle.ts';
import { type Server, startServer } from '../../support/server.ts';

/** The modules that the surface comes from, below `src/`. */
const SOURCES = {
  cli: 'cli/cli.ts',
  command: 'cli/command.ts',
  commands: 'cli/commands.ts',
  attention: 'client/attention.ts',
  checks: 'cli/doctor/check.ts',
  exit: 'cli/exit.ts',
  serveFlags: 'cli/flags/serve-flags.ts',
  clientErrors: 'client/errors.ts',
  load: 'config/load.ts',
  settings: 'config/settings.ts',
  httpErrors: 'server/http/errors.ts',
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
  const entries = Object.entries(SOURCES).map(([name, path]) => [name, sourceOf(root, path)] as const);
  await bundle(Object.fromEntries(entries), folder);
  // A release runs with its own packages.
  rmSync(join(folder, 'node_modules'), { force: true });
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
  return folder;
}

/** Evaluates an expression inside a module below `src/`, and so reaches what the module does not export. */
export async function evaluateIn<T>(root: string, path: string, expression: string): Promise<T> {
  const file = sourceOf(root, path);
  const contents = `${readFileSync(file, 'utf8')}\nexport default ${expression};`;
  const folder = mkdtempSync(join(tmpdir(), 'ippool-expression-'));
  try {
    symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
    const outfile = join(folder, 'module.mjs');
    const stdin = { contents, resolveDir: dirname(file), loader: 'ts' } as const;
    await build({ stdin, outfile, bundle: true, format: 'esm', platform: 'node', packages: 'external' });
    return ((await import(pathToFileURL(outfile).href)) as { default: T }).default;
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** Imports an entry of a built checkout's `exports`, as a program that depends on it would. */
export function importExport<Module>(root: string, name: string): Promise<Module> {
  return import(pathToFileURL(createRequire(join(root, 'package.json')).resolve(name)).href) as Promise<Module>;
}

/** @param path below `src/` */
export function sourceOf(root: string, path: string): string {
  return join(root, 'src', path);
}

/** Runs the built server of a checkout until `use` has finished. */
export async function withServer<T>(
  root: string,
  args: string[],
  use: (server: Server) => Promise<T>,
  env: Record<string, string> = {},
): Promise<T> {
  const server = await startServer({ command: [process.execPath, join(root, 'dist/main.js')], args, env });
  try {
    return await use(server);
  } finally {
    await server.kill('SIGKILL');
  }
}
