import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type Server, startServer } from '../../support/server.ts';

/** Imports a module of a checkout by its path below `src/`. @param earlier its path in earlier releases */
export function importSource<Module>(root: string, path: string, earlier = path): Promise<Module> {
  const file = join(root, 'src', hasSource(root, path) ? path : earlier);
  return import(pathToFileURL(file).href) as Promise<Module>;
}

/** Imports an entry of a built checkout's `exports`, as a program that depends on it would. */
export function importExport<Module>(root: string, name: string): Promise<Module> {
  return import(pathToFileURL(createRequire(join(root, 'package.json')).resolve(name)).href) as Promise<Module>;
}

/** Whether a checkout has a file or a folder below `src/`. */
export function hasSource(root: string, path: string): boolean {
  return existsSync(join(root, 'src', path));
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
