#!/usr/bin/env node
import { fileURLToPath } from 'node:url';
import { useCompileCache } from './cli/compile-cache.ts';

// Node.js keeps quiet about deprecated calls in node_modules, but it cannot recognize the packages that are bundled in dist/. Koa makes
// such a call for a request to an absolute URL.
if (!process.traceDeprecation) process.noDeprecation ??= true;

useCompileCache(fileURLToPath(new URL('.cache', import.meta.url)));

// Import these modules dynamically, because static imports would be compiled before the compile cache is enabled.
if (process.pid === 1) (await import('./cli/stop.ts')).endAtUnhandledSignals();
const { run } = await import('./cli/cli.ts');

// A top-level `await` would make a command whose promise never settles exit with a warning and code 13.
void run(process.argv.slice(2)).then((code) => {
  process.exitCode = code;
});
