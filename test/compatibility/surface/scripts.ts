// The commands, flags, and variables in the code of the scripts that users copy. Comments do not count.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** A variable that a shell script expands. */
const SHELL_VARIABLE = /\$\{?(IPPOOL_[A-Z_]+)/g;
/** A flag in a pattern of `case`, such as `--keep)`, `--user=?*)`, or `2:--take-over)`. */
const SHELL_FLAG = /(?:^\s+(?:\d:)?|\| )(--?[a-z][a-z-]*=?)[?*:\d]*(?:\)|(?= \|))/gm;

export function hookOf(root: string) {
  const code = codeOf(join(root, 'config/vm-hook.sh'));
  // The script ends with the calls of libvirt, and the `case` that chooses the command.
  const dispatch = code.slice(code.indexOf('\nlibvirt()'));
  return {
    verbs: namesIn(dispatch, /^\s+(?:\S+:)?([a-z][a-z-]+)\)\s/gm),
    reads: namesIn(code, SHELL_VARIABLE),
    prints: namesIn(/ in (IP \|.*?)\)/.exec(code)?.[1] ?? '', /([A-Z_]+)/g),
  };
}

export function scriptsOf(root: string) {
  return {
    'vm-run.sh': vmRunOf(join(root, 'config/vm-run.sh')),
    'examples/shell': shellExampleOf(join(root, 'examples/shell')),
    'examples/typescript': typescriptExampleOf(join(root, 'examples/typescript')),
  };
}

function vmRunOf(file: string) {
  const code = codeOf(file);
  // The script ends with the `case` that chooses the command.
  const dispatch = code.slice(code.lastIndexOf('\ncase '));
  const exports = code.match(/^\s*export VM_.*/gm) ?? [];
  return {
    commands: namesIn(dispatch, /^\s+([a-z][a-z-]+)[:)]/gm),
    flags: namesIn(code, SHELL_FLAG),
    reads: namesIn(code, SHELL_VARIABLE),
    exports: namesIn(exports.join('\n'), /\b(VM_[A-Z_]+)/g),
  };
}

function shellExampleOf(folder: string) {
  const scripts = filesIn(folder, '.sh');
  const commands = scripts
    .filter((name) => readFileSync(join(folder, name), 'utf8').startsWith('#!'))
    .map((name) => [name, { flags: namesIn(codeOf(join(folder, name)), SHELL_FLAG) }]);
  return {
    commands: Object.fromEntries(commands),
    units: [...filesIn(folder, '.service'), ...filesIn(folder, '.timer')],
    reads: namesIn(scripts.map((name) => codeOf(join(folder, name))).join('\n'), SHELL_VARIABLE),
  };
}

function typescriptExampleOf(folder: string) {
  const modules = filesIn(folder, '.ts').map((name) => codeOf(join(folder, name)));
  return {
    commands: namesIn(codeOf(join(folder, 'main.ts')), /(?:\bcommand ===|\bcase) '([a-z-]+)'/g),
    reads: namesIn(modules.join('\n'), /\benv\.(IPPOOL_[A-Z_]+)/g),
  };
}

function filesIn(folder: string, extension: string): string[] {
  return readdirSync(folder).filter((name) => name.endsWith(extension));
}

/** The text of a file without the lines that are comments. */
function codeOf(file: string): string {
  const comment = file.endsWith('.ts') ? /^\s*(?:\/\/|\/?\*).*/gm : /^\s*#.*/gm;
  return readFileSync(file, 'utf8').replaceAll(comment, '');
}

function namesIn(code: string, pattern: RegExp): string[] {
  return [...new Set(Array.from(code.matchAll(pattern), ([, name = '']) => name))].sort();
}
