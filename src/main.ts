#!/usr/bin/env node
import { fileURLToPath } from 'node:url';
import { useCompileCache } from './cli/process/compile-cache.ts';

/** A process that still runs this long after its command has finished has a leftover connection; milliseconds. */
const LEFTOVER_MS = 1000;

// Suppress deprecation warnings. Node.js hides them for code in node_modules, but cannot recognize the packages that are bundled in dist/.
// Koa makes a deprecated call when a request has an absolute URL.
if (!process.traceDeprecation) process.noDeprecation ??= true;

useCompileCache(fileURLToPath(new URL('.cache', import.meta.url)));

// Import these modules dynamically, because static imports would be compiled before the compile cache is enabled.
if (process.pid === 1) (await import('./cli/process/stop.ts')).endAtUnhandledSignals();
const { run } = await import('./cli/cli.ts');

// Use `then` instead of a top-level `await`. With `await`, a command whose promise never settles would exit with a warning and code 13.
void run(process.argv.slice(2)).then((code) => {
  process.exitCode = code;
  setTimeout(() => void import('./cli/process/stop.ts').then((stop) => stop.endAfterOutput()), LEFTOVER_MS).unref();
});
