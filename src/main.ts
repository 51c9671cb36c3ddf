#!/usr/bin/env node
import { run } from './cli/cli.ts';
import { endAtUnhandledSignals } from './cli/stop.ts';

if (process.pid === 1) endAtUnhandledSignals();

// Without `await`: the container image has a bundle in CommonJS, which has none at this level.
void run(process.argv.slice(2)).then((code) => {
  process.exitCode = code;
});
