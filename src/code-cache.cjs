// @ts-check
// Runs dist/main.cjs from V8's code cache: compiling it takes half as long as starting Node, and a hook pays that for every VM.
// https://v8.dev/blog/code-caching-for-devs. `module.enableCompileCache` does the same from Node 22.1 on.
const { existsSync, readFileSync, writeFileSync } = require('node:fs');
const { createRequire } = require('node:module');
const { join } = require('node:path');
const { Script } = require('node:vm');

const MAIN = join(__dirname, '../dist/main.cjs');
/** V8 checks its own version, but not the rest of the program that contains it. */
const CACHE = join(__dirname, `../dist/main-${process.version}-${process.arch}.cache`);

/** Runs the command line of this process. Without a cache for this Node, or with a truncated one, it only takes longer. */
function runCommands() {
  // Node reads source maps only for what it has loaded itself.
  if (process.sourceMapsEnabled || !existsSync(CACHE)) require(MAIN);
  else run(compile(readFileSync(CACHE)));
}

/** @param {Buffer} [cachedData] */
function compile(cachedData) {
  // `//` hides the first line, which starts with `#!`.
  const source = `(function (require, __filename) { //${readFileSync(MAIN, 'utf8')}\n})`;
  return new Script(source, { filename: MAIN, cachedData });
}

/** @param {Script} script */
function run(script) {
  script.runInThisContext()(createRequire(MAIN), MAIN);
}

// The build runs this file with a typical command line: V8 compiles a function when it is first called.
if (require.main === module) {
  const script = compile();
  process.on('exit', () => writeFileSync(CACHE, script.createCachedData(), { flush: true }));
  run(script);
}

module.exports = { runCommands };
