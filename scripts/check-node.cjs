// @ts-check
// Ends the process if this Node.js is too old for ippool. It uses only syntax that Node 12, which Ubuntu 22.04 ships, can parse.

/** @type {string} */
// oxlint-disable-next-line typescript/no-require-imports -- bin.cjs must load this file synchronously.
const needed = require('../package.json').engines.node.replace('>=', '');

/** @param {string} version @returns {number} */
function rank(version) {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  return major * 1000 + minor;
}

if (rank(process.versions.node) < rank(needed)) {
  process.stderr.write(
    `ippool needs Node.js ${needed} or later, but ${process.execPath} is ${process.versions.node}: ` +
      'install a newer Node.js, or the ippool package, which includes its own (docs/start/install.md).\n',
  );
  // The systemd units do not restart after this exit code.
  process.exit(2);
}
