// Load this with --import to make a Node.js process on Linux see a Mac: another platform, and neither /proc nor /sys.
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

Object.defineProperty(process, 'platform', { value: 'darwin' });

const READERS = ['access', 'exists', 'lstat', 'open', 'opendir', 'readdir', 'readFile', 'readlink', 'stat', 'statfs'];

for (const functions of [fs, fs.promises]) {
  for (const name of READERS.flatMap((each) => [each, `${each}Sync`])) {
    const real = functions[name];
    if (!real) continue;
    functions[name] = (path, ...rest) => real(/^\/(?:proc|sys)\b/.test(path) ? `/missing${path}` : path, ...rest);
  }
}
syncBuiltinESMExports();
