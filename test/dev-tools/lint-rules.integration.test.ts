import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { ESLint } from 'eslint';
import { ORDER, PACKAGES } from '../../scripts/lint/layers.js';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

describe('the ESLint rules of src/', () => {
  const eslint = new ESLint({
    cwd: ROOT,
    ruleFilter: ({ ruleId }) => ruleId.startsWith('ippool/'),
  });
  const broken = async (path: string, code: string) => {
    const [result] = await eslint.lintText(code, { filePath: join(ROOT, 'src', path) });
    return result?.messages.map(({ ruleId, message }) => ruleId?.replace('ippool/', '') ?? message);
  };

  const rows = [
    ['no-environment', 'process.env.HOME', 'config/environment.ts'],
    ['no-environment', "process['env']", 'config/environment.ts'],
    ['no-date-now', 'Date.now()', 'server/wiring/a.ts'],
    ['no-new-date', 'new Date()', 'cli/a.ts'],
    ['no-performance', 'performance.now()', 'server/http/a.ts'],
    ['no-random', 'Math.random()', 'server/wiring/a.ts'],
    ['no-console', 'console.log(1)'],
    ['no-unfiltered-lookup', 'space.findById(id)', 'core/engine/scope/visibility.ts'],
    ['no-unfiltered-vrf', 'space.inVrf(vrf)', 'core/engine/scope/own-blocks.ts'],
    ['no-start-error', "throw new PoolError('usage', '')", 'cli/a.ts'],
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
  for (const [rule, code = '', exempt] of rows) {
    it(`the project's ESLint rule ${rule} reports a violation in the code ${code}`, async () => {
      assert.deepEqual(await broken('core/allocations/a.ts', code), [rule]);
      if (exempt) assert.deepEqual(await broken(exempt, code), []);
    });
  }

  it('the ESLint rules accept read-only constants, and state inside functions', async () => {
    const code = `const A = [1] as const, B: readonly number[] = [], C: ReadonlyMap<1, 1> = new Map(), D = /a/i;
      function f(A) { let b = []; A.push(new Date(0), B[0], C.get(1)); }`;
    assert.deepEqual(await broken('core/allocations/a.ts', code), []);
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
