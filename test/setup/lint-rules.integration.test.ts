import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { ESLint } from 'eslint';
import { LAYERS, PART_EXCEPTIONS, partOf, ROOMS } from '../../scripts/lint/layers.js';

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
    ['no-date-now', 'Date.now()', 'compose/a.ts'],
    ['no-new-date', 'new Date()', 'cli/a.ts'],
    ['no-performance', 'performance.now()', 'http/a.ts'],
    ['no-random', 'Math.random()', 'compose/a.ts'],
    ['no-console', 'console.log(1)'],
    ['no-unfiltered-lookup', 'space.findById(id)', 'core/engine/visibility.ts'],
    ['no-unfiltered-vrf', 'space.inVrf(vrf)', 'core/engine/own-blocks.ts'],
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
      assert.deepEqual(await broken('service/allocations/a.ts', code), [rule]);
      if (exempt) assert.deepEqual(await broken(exempt, code), []);
    });
  }

  it('the ESLint rules accept read-only constants, and state inside functions', async () => {
    const code = `const A = [1] as const, B: readonly number[] = [], C: ReadonlyMap<1, 1> = new Map(), D = /a/i;
      function f(A) { let b = []; A.push(new Date(0), B[0], C.get(1)); }`;
    assert.deepEqual(await broken('service/allocations/a.ts', code), []);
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
    for (const entry of Object.keys(LAYERS).filter((name) => name !== 'service/')) {
      const rules = [`layer-${entry.replace(/[/.].*/, '')}`, ...(entry === 'store/' ? ['database-clients'] : [])];
      write(entry.replace(/\/$/, '/package.ts'), "import 'tsx';", ...rules);
    }
    write('server/use-cases.ts', "import './core/empty.ts';");
    const partRules = { core: ['part-core'], allocations: ['part-core'], access: ['part-shared'] };
    for (const room of Object.keys(ROOMS))
      write(`service/${room}/up.ts`, "import '../use-cases.ts';", `room-${room}`, ...(partRules[room] ?? []));
    for (const empty of ['service/core', 'service/cloud', 'http']) write(`${empty}/empty.ts`, 'export type A = 1;');
    write(
      'service/allocations/type.ts',
      "import type { A } from '../cloud/empty.ts';",
      'room-allocations',
      'part-core',
    );
    write('service/core/dynamic.ts', "await import('../../http/empty.ts');", 'layer-service', 'part-core');
    for (const [index, feature] of ['drift', 'plan', 'provider', 'guest', 'system/hosts'].entries()) {
      write(`${feature}/empty.ts`, 'export type A = 1;');
      write(`service/core/feature-${index}.ts`, `import '../../${feature}/empty.ts';`, 'part-core');
      write(`pool/feature-${index}.ts`, `import '../${feature}/empty.ts';`, 'part-core', 'layer-pool');
    }
    for (const empty of ['drift/observed', 'store/etcd']) write(`${empty}/empty.ts`, '');
    write('store/journal/cluster.ts', "import '../etcd/empty.ts';", 'part-core');
    write('drift/observed/clouds.ts', "import '../empty.ts';", 'part-shared');
    write('service/vms/clouds.ts', "import '../../drift/empty.ts';", 'part-hypervisors');
    write('service/vms/others.ts', "import '../../drift/observed/empty.ts'; import '../../plan/empty.ts';");
    // An exception allows only the import that it names, and must be deleted with that import.
    const [file, [gone, ...kept]] = Object.entries(PART_EXCEPTIONS)[0];
    for (const path of kept) write(path, '');
    const imports = [...kept, 'drift/empty.ts'].map((path) => `import '${relative(dirname(file), path)}';`);
    write(file, imports.join(''), `part-${partOf(file).toLowerCase()}`, `stale-exception-${gone}`);
    write('service/loose.ts', "import './core/empty.ts';", 'unknown-room');
    write('other/a.ts', "import '../http/empty.ts';", 'unknown-layer');
    write('pool/node.ts', "import 'node:fs';", 'layer-pool');
    write('client/node.ts', "import 'node:fs';", 'client-in-browsers');
    write('store/journal/pg.ts', "import 'pg';", 'database-clients');
    write('store/postgres/pg.ts', "import 'pg'; import 'node:fs';");
    write('net/a.ts', "import type { B } from './b.ts';", 'no-cycle');
    write('net/b.ts', "import './a.ts';");

    const program = join(ROOT, 'node_modules/.bin/depcruise');
    const args = [program, 'src', '--config', join(ROOT, '.dependency-cruiser.js'), '--output-type', 'json'];
    const { stdout } = spawnSync(process.execPath, args, { cwd: folder, encoding: 'utf8' });
    const { summary } = JSON.parse(stdout) as { summary: { violations: { from: string; rule: { name: string } }[] } };
    assert.deepEqual(summary.violations.map(({ from, rule }) => `${from}: ${rule.name}`).sort(), expected.sort());
  });
});
