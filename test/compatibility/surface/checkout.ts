import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type Server, startServer } from '../../support/server.ts';

/** Imports a module of a checkout by its path below `src/`. */
export function importSource<Module>(root: string, path: string): Promise<Module> {
  return import(pathToFileURL(join(root, 'src', path)).href) as Promise<Module>;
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
