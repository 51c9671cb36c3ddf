import { existsSync, lstatSync } from 'node:fs';
import { join } from 'node:path';

export interface Step {
  readonly name: string;
  /** A program and its arguments. No shell reads them. */
  readonly command: readonly [string, ...string[]];
}

const PACKAGES = /^package(?:-lock)?\.json$/;
const CODE = /\.(?:tsx?|[cm]?js)$/;
const EXTENDED_TEST = /^test\/.*\.extended\.test\.ts$/s;
const TSCONFIG = /(?:^|\/)tsconfig\.json$/;
const FORMAT_CONFIG = /(?:^|\/)\.(?:prettier[^/]*|editorconfig|gitignore)$/;
const LINT_CONFIG = /(?:^|\/)\.(?:oxlintrc\.json|gitignore)$|^scripts\/lint\/rules\.js$/;
const IMPORTS_CONFIG = /^(?:\.dependency-cruiser|scripts\/lint\/layers)\.js$/;
/** Prettier and dependency-cruiser would take such a name for a pattern, so they get the whole folder instead. */
const LIKE_GLOB = /[!*?|()[\]{}\\\n]/;

/** Returns the checks that a change of these paths needs, the quickest first. */
export function stepsFor(root: string, paths: readonly string[]): Step[] {
  // Other packages can change the result of every check.
  const touches = (...patterns: RegExp[]) =>
    [PACKAGES, ...patterns].some((pattern) => paths.some((path) => pattern.test(path)));
  const files = paths.filter((path) => existsSync(join(root, path)) && lstatSync(join(root, path)).isFile());
  // With `./`, no name looks like an option.
  const changed = (pattern: RegExp) => files.filter((file) => pattern.test(file)).map((file) => `./${file}`);

  const steps: Step[] = [];
  const add = (name: string, command: Step['command'], targets: readonly string[]) => {
    if (targets.length > 0) steps.push({ name, command: [...command, ...targets] });
  };
  add(
    'format',
    ['prettier', '--check', '--cache', '--log-level=warn', '--ignore-unknown'],
    touches(FORMAT_CONFIG, LIKE_GLOB) ? ['.'] : changed(/./),
  );
  // All changed files may be ones that the linter ignores.
  add('lint', ['oxlint', '--no-error-on-unmatched-pattern'], touches(LINT_CONFIG, TSCONFIG) ? ['.'] : changed(CODE));
  add('imports', ['depcruise'], touches(IMPORTS_CONFIG, LIKE_GLOB) ? ['src'] : changed(/^src\/.*\.tsx?$/));
  // A change can cause a type error or an unused export in any other file, so these two read all files, and rely on their caches.
  if (touches(CODE, TSCONFIG)) steps.push({ name: 'types', command: ['npm', 'run', '--silent', 'typecheck'] });
  if (touches(CODE, TSCONFIG, /^knip\.json$/)) steps.push({ name: 'unused code', command: ['knip', '--cache'] });
  // A fault can show in the tests of any folder, so all of `npm test` runs.
  add('tests', ['node', 'test/run.mjs'], ['test', ...changed(EXTENDED_TEST)]);
  return steps;
}
