#!/usr/bin/env node
// The command `ippool`. In a fresh clone it first runs the setup, which writes dist/.compiled when all files of dist/ exist.
// An installed package is already compiled, and includes that file.

// This check comes first, and Node 12 must be able to parse the whole file to reach it.
require('../scripts/check-node.cjs');

const { existsSync } = require('node:fs');
const { join } = require('node:path');

const DIST = join(__dirname, '../dist');

function run() {
  return import('../dist/main.js');
}

if (existsSync(join(DIST, '.compiled'))) void run();
else void import('../scripts/setup.mjs').then(() => process.exitCode || run());
