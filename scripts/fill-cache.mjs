// @ts-check
// `node scripts/fill-cache.mjs DIST` writes the compile cache that src/cli/process/compile-cache.ts uses.
//
// V8 compiles a function at its first call, but Node.js caches a file before it has run. So this script first runs a server and a command,
// and then loads their files again. V8 recognizes the files, and the cache gets the functions that they have called.
import { once } from 'node:events';
import { chmodSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { request } from 'node:http';
import module from 'node:module';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { PassThrough } from 'node:stream';
import { pathToFileURL } from 'node:url';
import v8 from 'node:v8';
import vm from 'node:vm';

/** With their imports, these files of dist/ are what a server, an agent, and the commands load at their start. */
const STARTS = /^(?:agent|cli|commands|config|connection|list|print-table|serve|serve-flags|server)-[A-Z\d]+\.js$/;

const [, , dist = ''] = process.argv;
const directory = join(dist, '.cache');
const starts = readdirSync(dist)
  .filter((file) => STARTS.test(file))
  .map((file) => pathToFileURL(join(dist, file)).href);
const temporary = mkdtempSync(join(tmpdir(), 'ippool-'));
process.once('exit', () => rmSync(temporary, { recursive: true }));

await rehearse().catch((error) => console.warn(`The compile cache is incomplete, so starts are slower: ${error}`));
forgetModules();
module.enableCompileCache({ directory, portable: true });
for (const url of starts) await import(url);
module.flushCompileCache();
// Node.js makes the files readable only by their owner.
for (const entry of readdirSync(directory, { recursive: true, withFileTypes: true })) {
  chmodSync(join(entry.parentPath, entry.name), entry.isFile() ? 0o644 : 0o755);
}
process.exit(0); // ends the server

/** Starts a server in this process, allocates an address, and lists it. @returns {Promise<void>} */
async function rehearse() {
  // A server changes V8's flags, also to force a garbage collection. The cache would then not fit a new process.
  Object.assign(v8, { setFlagsFromString: () => undefined });
  Object.assign(vm, { runInNewContext: () => undefined });
  const { run } = await import(starts.find((url) => basename(url).startsWith('cli-')) ?? '');
  const socketPath = join(temporary, 'socket');
  const io = { stdout: new PassThrough(), stderr: Object.assign(new PassThrough(), { isTTY: true }), env: {} };
  // In a terminal, the server prints advice when it is ready.
  const printed = once(io.stderr, 'data');
  void run(['--data', join(temporary, 'data'), '--socket', socketPath], io);
  const message = String(await printed);
  if (!message.includes('Try:')) throw new Error(message);
  const headers = { 'content-type': 'application/json' };
  const allocation = request({ socketPath, method: 'POST', path: '/api/v1/ip/allocate', headers });
  await once(allocation.end('{"vm_id":"vm-1"}'), 'response');
  await run(['list', '--server', `unix:${socketPath}`], io);
}

/** Makes Node.js load each file again under the same URL: it remembers a module by its URL and its type. @returns {void} */
function forgetModules() {
  module.registerHooks({
    resolve: (specifier, context, next) => ({ ...next(specifier, context), importAttributes: { type: 'again' } }),
    load: (url, context, next) => next(url, { ...context, importAttributes: {} }),
  });
}
