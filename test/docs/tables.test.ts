import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { openApiDocument } from '../../src/api/openapi.ts';
import { exitCodeOf } from '../../src/cli/exit.ts';
import { SETTINGS } from '../../src/config/load.ts';
import { PoolError } from '../../src/errors.ts';
import { STATUS } from '../../src/http/errors.ts';
import { RULE_SEVERITIES } from '../../src/plan/check/finding.ts';
import { DEFAULT_SCHEDULES } from '../../src/service/reports/jobs.ts';
import { CONFLICT_SEVERITIES } from '../../src/service/reports/verification.ts';
import { SUITES } from '../faults/cluster/suites.ts';
import { pageText, tableRows } from '../support/page.ts';

// The table of errors is compared in test/http/errors.test.ts, that of commands in test/cli/serve.test.ts.

describe('the tables of calls in docs/reference/api.md', () => {
  it('have exactly the endpoints of the OpenAPI document', () => {
    const { paths } = openApiDocument('0') as { paths: Record<string, object> };
    const served = Object.entries(paths).flatMap(([path, methods]) =>
      Object.keys(methods).map((method) => `${method.toUpperCase()} ${path}`),
    );
    const documented = [...pageText('docs/reference/api.md').matchAll(/^\| `([A-Z]+ \/[^`]*)` \|/gm)].map(([, call]) => call);
    assert.deepEqual(documented.sort(), served.sort());
  });
});

describe('the tables in docs/reference/settings.md', () => {
  const rows = tableRows('docs/reference/settings.md', 'flag', 'default');
  /** Flags of `serve` that are not settings. */
  const OTHERS = ['config', 'cluster'];

  it('have exactly the settings of `serve`', () => {
    const flags = rows.flatMap(([cell = '']) => [...cell.matchAll(/--([a-z-]+)/g)].map(([, name]) => name));
    assert.deepEqual(flags.sort(), [...SETTINGS.map(({ name }) => name), ...OTHERS].sort());
  });

  for (const { name, short, kind, fallback } of SETTINGS) {
    it(`show the short form and the default of --${name}`, () => {
      const [flags = '', shown] = rows.find(([cell = '']) => cell.includes(`--${name}\``)) ?? [];
      assert.equal(/-(\w), --/.exec(flags)?.[1], short);
      if (fallback !== undefined) assert.equal(shown, `\`${fallback}\``);
      else if (kind === 'switch') assert.equal(shown, 'off');
      else assert.ok(shown !== undefined && !shown.includes('`'), shown);
    });
  }

  it('have exactly the exit codes of the server', () => {
    const documented = tableRows('docs/reference/settings.md', 'exit code').map(([code]) => Number(code));
    const codes = Object.keys(STATUS) as (keyof typeof STATUS)[];
    const possible = new Set([0, ...codes.map((code) => exitCodeOf(new PoolError(code, '')))]);
    assert.deepEqual(
      documented,
      [...possible].sort((a, b) => a - b),
    );
  });
});

for (const [page, { faults }] of [
  ['docs/operate/etcd.md', SUITES.etcd],
  ['docs/operate/postgres.md', SUITES.postgres],
] as const) {
  describe(`the table of faults in ${page}`, () => {
    it('has every fault of the suite, in its order', () => {
      const documented = tableRows(page, 'fault').map(([fault]) => fault);
      assert.deepEqual(
        documented,
        faults.map(({ name }) => name),
      );
    });
  });
}

describe('the table of jobs in docs/reference/health-checks.md', () => {
  it('has every job with its schedule', () => {
    const documented = tableRows('docs/reference/health-checks.md', 'job', 'default').map(([job = '', schedule = '']) =>
      [job, schedule].map((text) => text.replaceAll('`', '')),
    );
    assert.deepEqual(Object.fromEntries(documented), DEFAULT_SCHEDULES);
  });
});

describe('the table of rules in docs/reference/health-checks.md', () => {
  it('has every rule with its severity', () => {
    const documented = tableRows('docs/reference/health-checks.md', 'rule', 'severity').map(([rule = '', severity]) => [
      rule.replaceAll('`', ''),
      severity,
    ]);
    assert.deepEqual(Object.fromEntries(documented), RULE_SEVERITIES);
  });

  it('is followed by every kind of conflict', () => {
    const documented = tableRows('docs/reference/health-checks.md', 'conflict', 'severity');
    const kinds = documented.map(([kind = '', severity]) => [kind.replaceAll('`', ''), severity]);
    assert.deepEqual(Object.fromEntries(kinds), CONFLICT_SEVERITIES);
  });
});
