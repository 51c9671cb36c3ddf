import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { parse } from 'jsonc-parser';
import { lint } from './oxlint.ts';

const VIOLATIONS = {
  'await-thenable': 'await 1',
  'no-array-delete': 'delete [1][0]',
  'no-base-to-string': 'String({})',
  'no-confusing-void-expression': 'const a = console.log()',
  'no-deprecated': "'a'.substr(1)",
  'no-duplicate-type-constituents': 'type A = 1 | 1',
  'no-floating-promises': 'Promise.resolve()',
  'no-for-in-array': 'for (const a in [1]);',
  'no-generated-empty-object-type': "type A = Omit<{ a: 1 }, 'a'>",
  'no-implied-eval': "new Function('')",
  'no-meaningless-void-operator': 'void console.log()',
  'no-misused-promises': '[1].forEach(async () => {})',
  'no-misused-spread': 'const a = { ...new Map() }',
  'no-mixed-enums': "enum A { B = 1, C = 'c' }",
  'no-redundant-type-constituents': 'type A = 1 | number',
  'no-unnecessary-boolean-literal-compare': '(a: boolean) => a === true',
  'no-unnecessary-condition': '(a: string) => a ?? 1',
  'no-unnecessary-template-expression': '(a: string) => `${a}`',
  'no-unnecessary-type-annotations': '(a: string) => { const b: string = a }',
  'no-unnecessary-type-arguments': 'type A<T = string> = T[]; type B = A<string>',
  'no-unnecessary-type-assertion': '(a: string) => a as string',
  'no-unnecessary-type-conversion': '(a: string) => String(a)',
  'no-unnecessary-type-parameters': 'function f<T>(a: T) {}',
  'no-unsafe-argument': '(a: any) => Math.abs(a)',
  'no-unsafe-assignment': "const a = JSON.parse('')",
  'no-unsafe-call': '(a: any) => a()',
  'no-unsafe-class-instance-assignment': 'class A { b = 1 } const a: A = { b: 1 }',
  'no-unsafe-enum-assignment': 'enum A { B } const a: A = 0',
  'no-unsafe-enum-comparison': 'enum A { B } (a: A) => a === 0',
  'no-unsafe-member-access': '(a: any) => a.b',
  'no-unsafe-never': '(a: never) => Math.abs(a)',
  'no-unsafe-return': '(a: any) => a',
  'no-unsafe-unary-minus': '(a: string) => -a',
  'no-useless-default-assignment': '({ a = 1 }: { a: number }) => a',
  'only-throw-error': 'throw 1',
  'prefer-promise-reject-errors': 'Promise.reject(1)',
  'prefer-reduce-type-parameter': '[1].reduce((a, b) => [...a, b], [] as number[])',
  'prefer-return-this-type': 'class A { f(): A { return this } }',
  'related-getter-setter-pairs': 'interface A { get b(): string; set b(value: number) }',
  'require-await': 'async () => 1',
  'restrict-comparison-operands': '(a: Map<1, 1>, b: Map<1, 1>) => a < b',
  'restrict-plus-operands': "'a' + 1",
  'restrict-template-expressions': '`a${[1]}`',
  'return-await': 'async () => { try { return Promise.resolve() } catch {} }',
  'unbound-method': 'class A { f() {} } const f = new A().f',
  'use-unknown-in-catch-callback-variable': 'Promise.resolve().catch((error) => {})',
};

describe('the lint rules that need types', () => {
  it("the linter's test has a sample violation for every type-aware rule in .oxlintrc.json", () => {
    const { overrides } = parse(readFileSync(new URL('../../.oxlintrc.json', import.meta.url), 'utf8'));
    const { rules } = overrides.find((override) => 'typescript/await-thenable' in override.rules);
    assert.deepEqual(
      Object.keys(rules),
      Object.keys(VIOLATIONS).map((rule) => `typescript/${rule}`),
    );
  });

  it('the type-aware linter reports a sample violation of each rule in server code, web console code, and scripts', (t) => {
    const cases = Object.entries(VIOLATIONS).flatMap(([rule, code]) =>
      [`src/${rule}.ts`, `src/web/${rule}.tsx`, `scripts/${rule}.ts`].map((path) => ({ path, rule, code })),
    );
    const findings = lint(t, Object.fromEntries(cases.map(({ path, code }) => [path, `export {}; ${code}`])));
    const missed = cases.filter(({ path, rule }) => !findings.includes(`${path}: error typescript(${rule})`));
    assert.deepEqual(missed, []);
  });

  it('the type-aware linter obeys its disable comments, warns of unused ones, and ignores test files', (t) => {
    const comment = '// oxlint-disable-next-line typescript/only-throw-error -- a reason\n';
    const findings = lint(t, {
      'src/used.ts': `${comment}throw 1`,
      'src/unused.ts': `${comment}throw new Error()`,
      'test/a.ts': 'throw 1',
    });
    assert.deepEqual(findings, ['src/unused.ts: warning comment']);
  });
});
