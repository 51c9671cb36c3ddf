import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

/** Copies the program to a folder in which it finds no optional package. Returns its main.js. */
export function copyProgram(folder: string): string {
  for (const name of ['dist', 'package.json']) cpSync(join(ROOT, name), join(folder, name), { recursive: true });
  return join(folder, 'dist/main.js');
}
