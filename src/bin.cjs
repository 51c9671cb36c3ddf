#!/usr/bin/env node
// The command `ippool`, in CommonJS: the loader of modules would add a quarter to the start of Node.
// In a new checkout it first runs the set-up, because npm does not run `prepare` for the global install of a folder. An installed
// package is already compiled, and includes the stamp. The set-up writes the stamp last, when all files of dist/ exist.
const { existsSync } = require('node:fs');
const { runCommands } = require('./code-cache.cjs');

if (existsSync(`${__dirname}/../dist/.compiled`)) runCommands();
else void import('../scripts/setup.mjs').then(() => process.exitCode || runCommands());
