import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { ORDER, PACKAGES } from '../../scripts/lint/layers.js';
import plugin from '../../scripts/lint/rules.js';
import { lint } from './oxlint.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

/** Violations of the rules for all TypeScript files. */
const GENERAL = [
  ['no-tuple-declaration', 'function f() { const [a, b] = [1, 2] }'],
  ['no-tuple-declaration', 'function f() { const [a, b] = [1, 2] as const }'],
  ['no-tuple-assignment', '[a, b] = [b, a]'],
  ['no-literal-spread', 'f({ ...{ a } })'],
  ['no-literal-spread', 'f(...[a])'],
  ['no-floating-assert', 'fc.assert(property)'],
];

/** Violations of the rules for src/. */
const SOURCE = [
  ['no-environment', 'process.env.HOME'],
  ['no-environment', "process['env']"],
  ['no-date-now', 'Date.now()'],
  ['no-new-date', 'new Date()'],
  ['no-performance', 'performance.now()'],
  ['no-random', 'Math.random()'],
  ['no-console', 'console.log(1)'],
  ['no-unfiltered-lookup', 'space.findById(id)'],
  ['no-unfiltered-vrf', 'space.inVrf(vrf)'],
  ['no-start-error', "throw new PoolError('usage', '')"],
  ['no-module-state', 'let count = 0'],
  ['no-module-state', 'export const CACHE = new Map()'],
  ['no-module-state', 'const NAMES = []'],
  ['no-module-state', 'const NAMES: string[] = []'],
  ['no-module-state', 'const NAMES = [] as string[]'],
  ['no-module-state', 'const NAMES = Object.keys(table)'],
  ['no-module-state', 'const NAMES: Set<string> = make()'],
  ['no-module-state', 'const STATE: { count: number } = make()'],
  ['no-module-state', 'const STATE = { count: 0 } satisfies State'],
  ['no-module-state', 'const WORD = /a/g'],
  ['no-module-state', 'class A { static count = 0 }'],
  ['no-module-state', 'class A { static readonly all = [] }'],
  ['no-module-write', 'const BYTES = make(); function f() { BYTES[0] = 1 }'],
  ['no-module-write', 'const STATE = make(); function f() { STATE.inner.count++ }'],
  ['no-module-write', 'const STATE = make(); function f() { STATE.names.push(1) }'],
];

/** For paths below src/, the rules that do not apply. */
const EXEMPTIONS = {
  'api/a.ts': [],
  'base/net/a.ts': [],
  'base/timing/time-slicer.ts': ['no-module-state', 'no-module-write', 'no-start-error'],
  'cli/a.ts': ['no-date-now', 'no-new-date', 'no-start-error'],
  'config/a.ts': ['no-start-error'],
  'config/environment.ts': ['no-environment', 'no-start-error'],
  'core/engine/scope/own-blocks.ts': ['no-unfiltered-vrf'],
  'core/engine/scope/visibility.ts': ['no-unfiltered-lookup'],
  'core/pool/tree/a.ts': ['no-unfiltered-lookup', 'no-unfiltered-vrf'],
  'core/store/a.ts': ['no-start-error'],
  'features/cluster/etcd-member/shared-lookup.ts': ['no-module-state', 'no-module-write', 'no-start-error'],
  'features/hypervisors/agent/a.ts': ['no-start-error'],
  'features/hypervisors/vms/a.ts': [],
  'server/a.ts': [],
  'server/http/a.ts': ['no-performance', 'no-start-error'],
  'server/webhooks/a.ts': ['no-performance', 'no-start-error'],
  'server/wiring/a.ts': ['no-date-now', 'no-performance', 'no-random', 'no-start-error'],
  'web/a.tsx': ['no-new-date', 'no-performance', 'no-start-error'],
};

const namesIn = (rows: string[][]) => [...new Set(rows.map(([rule]) => rule))].sort();

/** Lints the files in one run, and returns the project's own rules that each file breaks. */
function brokenRules(t, files: Record<string, string>): Record<string, string[]> {
  const findings = lint(t, files).map((finding) => /^(.*): error ippool\((.*)\)$/.exec(finding) ?? []);
  const rulesOf = (path: string) => findings.filter(([, file]) => file === path).map(([, , rule]) => rule!);
  return Object.fromEntries(Object.keys(files).map((path) => [path, [...new Set(rulesOf(path))].sort()]));
}

describe("the project's own lint rules", () => {
  const rows = [...GENERAL, ...SOURCE];
  // A file may declare each name only once.
  const allViolations = rows
    .map(([, code], index) => `${code.replace(/\b(A|f|NAMES|STATE)\b/g, `$1${index}`)};`)
    .join('\n');

  it("the linter's test has a sample violation for each of the project's own rules", () => {
    assert.deepEqual(namesIn(rows), Object.keys(plugin.rules).sort());
  });

  it("oxlint reports each sample violation under the project's rule for it, and under no other", (t) => {
    const cases = rows.map(([rule, code], index) => ({ path: `src/core/allocations/${index}.ts`, rule, code }));
    assert.deepEqual(
      brokenRules(t, Object.fromEntries(cases.map(({ path, code }) => [path, code]))),
      Object.fromEntries(cases.map(({ path, rule }) => [path, [rule]])),
    );
  });

  it("oxlint applies each of the project's rules to src/, except in the paths that are exempt from it", (t) => {
    const cases = Object.entries(EXEMPTIONS).map(([path, exempt]) => ({ path: `src/${path}`, exempt }));
    assert.deepEqual(
      brokenRules(t, Object.fromEntries(cases.map(({ path }) => [path, allViolations]))),
      Object.fromEntries(
        cases.map(({ path, exempt }) => [path, namesIn(rows).filter((rule) => !exempt.includes(rule))]),
      ),
    );
  });

  it("oxlint applies only the project's general rules to tests, scripts, examples, and the website", (t) => {
    const paths = ['test/a.test.ts', 'scripts/a.ts', 'examples/a.ts', 'site/.vitepress/a.ts'];
    assert.deepEqual(
      brokenRules(t, Object.fromEntries(paths.map((path) => [path, allViolations]))),
      Object.fromEntries(paths.map((path) => [path, namesIn(GENERAL)])),
    );
  });

  it('oxlint reports a literal that is spread into the attributes of an element', (t) => {
    assert.deepEqual(brokenRules(t, { 'src/web/a.tsx': 'f(<a {...{ href }} />)' }), {
      'src/web/a.tsx': ['no-literal-spread'],
    });
  });

  it("the project's rules accept read-only constants, state inside functions, and a line with a disable comment", (t) => {
    const code = `const A = [1] as const, B: readonly number[] = [], C: ReadonlyMap<1, 1> = new Map(), D = /a/i;
      function f(A) { let b = []; A.push(new Date(0), B[0], C.get(1)); const [first] = [...b]; }
      await fc.assert(property);
      // oxlint-disable-next-line ippool/no-random -- a reason
      Math.random();
      Date.now();`;
    // The last line shows that the file was linted.
    assert.deepEqual(brokenRules(t, { 'src/core/a.ts': code }), { 'src/core/a.ts': ['no-date-now'] });
  });
});

describe('the stock lint rules', () => {
  it('oxlint checks tests and JavaScript files too, but lets tests assert that a value is not null', (t) => {
    const findings = lint(t, {
      'scripts/a.ts': 'export const first = (all: number[]) => all[0]!;',
      'scripts/b.mjs': 'const unused = 1;',
      'test/a.test.ts': 'const unused = [1][0]!;',
    });
    assert.deepEqual(findings, [
      'scripts/a.ts: error typescript(no-non-null-assertion)',
      'scripts/b.mjs: error eslint(no-unused-vars)',
      'test/a.test.ts: error eslint(no-unused-vars)',
    ]);
  });
});

describe('the rules of dependency-cruiser', () => {
  it('each dependency-cruiser rule reports an import that violates it', (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-imports-'));
    t.after(() => rmSync(folder, { recursive: true }));
    symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
    const expected: string[] = [];
    const write = (path: string, code: string, ...rules: string[]) => {
      mkdirSync(dirname(join(folder, 'src', path)), { recursive: true });
      writeFileSync(join(folder, 'src', path), code);
      expected.push(...rules.map((rule) => `src/${path}: ${rule}`));
    };
    const imports = (from: string, to: string, ...rules: string[]) => {
      if (!existsSync(join(folder, 'src', to))) write(to, 'export type A = 1;');
      write(from, `import './${relative(dirname(from), to)}';`, ...rules);
    };

    // Each entry of each list imports the next one. Other limits may forbid that too.
    const fileIn = (entry: string, name: string): string =>
      entry.endsWith('/')
        ? fileIn(entry + (ORDER[entry]?.findLast((each) => each.endsWith('/')) ?? name), name)
        : entry.replace('*.ts', name);
    const upward: string[] = [];
    for (const [index, [parent, entries]] of Object.entries(ORDER).entries()) {
      for (const [next, entry] of entries.slice(0, -1).entries()) {
        const from = fileIn(parent + entry, `up-${index}.ts`);
        imports(from, fileIn(parent + entries[next + 1], 'empty.ts'));
        upward.push(`src/${from}`);
      }
    }
    write('core/pool/type.ts', "import type { A } from '../renumbering/empty.ts';", 'order');
    write('core/pool/dynamic.ts', "await import('../renumbering/empty.ts');", 'order');
    imports('core/allocations/down.ts', 'core/pool/empty.ts');
    for (const parent of Object.keys(ORDER)) imports(`${parent}other/a.ts`, 'base/empty.ts', 'unlisted');

    write('core/pool/node.ts', "import 'node:fs';", 'no-io');
    write('importer/node.ts', "import 'node:fs';", 'no-io');
    write('core/store/node.ts', "import 'node:fs';");
    imports('core/pool/process.ts', 'base/process/empty.ts', 'no-io');
    imports('core/engine/journal.ts', 'core/store/journal/empty.ts', 'no-io');
    imports('core/engine/port.ts', 'core/store/empty.ts');

    imports('web/config.ts', 'config/empty.ts', 'browser');
    imports('api/pool.ts', 'core/pool/empty.ts', 'browser');
    imports('web/client.ts', 'client/empty.ts');

    write('core/store/pg.ts', "import 'pg';", 'packages');
    write('features/cluster/postgres/pg.ts', "import 'pg';");
    for (const path of Object.keys(PACKAGES)) write(fileIn(path, 'package.ts'), "import 'tsx';", 'packages');

    imports('cli/use-case.ts', 'core/allocations/empty.ts', 'through-client');
    imports('cli/route.ts', 'server/http/empty.ts', 'through-client');
    imports('features/hypervisors/agent/store.ts', 'core/store/empty.ts', 'through-client');
    imports('features/hypervisors/agent/client.ts', 'client/empty.ts');

    imports('client/roles.ts', 'core/access/empty.ts', 'client-without-core');
    imports('client/pool.ts', 'core/pool/empty.ts', 'client-without-core');

    imports('base/outside.ts', '../test/empty.ts', 'outside-src');
    write('base/net/a.ts', "import type { B } from './b.ts';", 'no-cycle');
    write('base/net/b.ts', "import './a.ts';");

    const program = join(ROOT, 'node_modules/.bin/depcruise');
    const args = [program, 'src', '--config', join(ROOT, '.dependency-cruiser.js'), '--output-type', 'json'];
    const { stdout } = spawnSync(process.execPath, args, { cwd: folder, encoding: 'utf8' });
    const { summary } = JSON.parse(stdout) as { summary: { violations: { from: string; rule: { name: string } }[] } };
    const found = summary.violations.filter(({ from, rule }) => rule.name === 'order' || !upward.includes(from));
    assert.deepEqual(
      found.map(({ from, rule }) => `${from}: ${rule.name}`).sort(),
      [...expected, ...upward.map((from) => `${from}: order`)].sort(),
    );
  });
});
