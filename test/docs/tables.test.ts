import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { exitCodeOf } from '../../src/cli/exit.ts';
import { Unreachable } from '../../src/client/errors.ts';
import { SERVE_SETTINGS } from '../../src/config/settings.ts';
import { PoolError } from '../../src/base/errors.ts';
import { STATUS } from '../../src/server/http/errors.ts';
import { RULE_SEVERITIES } from '../../src/features/checks/finding.ts';
import { DEFAULT_SCHEDULES } from '../../src/features/ipam/reports/jobs.ts';
import { CONFLICT_SEVERITIES } from '../../src/features/ipam/reports/verification.ts';
import { tableRows } from '../support/page.ts';

describe('the table of exit codes in docs/reference/cli-conventions.md', () => {
  it("the manual's table of exit codes lists every exit code", () => {
    const documented = tableRows('docs/reference/cli-conventions.md', 'exit code').map(([code]) => Number(code));
    const errors = (Object.keys(STATUS) as (keyof typeof STATUS)[]).map((code) => new PoolError(code, ''));
    const unreachable = new Unreachable('http://127.0.0.1:8080', new Error('refused'));
    assert.deepEqual(new Set(documented), new Set([0, ...[...errors, unreachable].map(exitCodeOf)]));
  });
});

describe('the table of jobs in docs/reference/health-checks.md', () => {
  it("health-checks.md lists each of the server's background jobs with its default schedule", () => {
    const documented = tableRows('docs/reference/health-checks.md', 'job', 'default').map(([job = '', schedule = '']) =>
      [job, schedule].map((text) => text.replaceAll('`', '')),
    );
    assert.deepEqual(Object.fromEntries(documented), DEFAULT_SCHEDULES);
  });
});

describe('the table of rules in docs/reference/health-checks.md', () => {
  it('health-checks.md lists every health check rule with its severity', () => {
    const documented = tableRows('docs/reference/health-checks.md', 'rule', 'severity').map(([rule = '', severity]) => [
      rule.replaceAll('`', ''),
      severity,
    ]);
    assert.deepEqual(Object.fromEntries(documented), RULE_SEVERITIES);
  });

  it('health-checks.md lists every kind of conflict with its severity', () => {
    const documented = tableRows('docs/reference/health-checks.md', 'conflict', 'severity');
    const kinds = documented.map(([kind = '', severity]) => [kind.replaceAll('`', ''), severity]);
    assert.deepEqual(Object.fromEntries(kinds), CONFLICT_SEVERITIES);
  });
});

describe('the table of options in docs/guides/library.md', () => {
  it('library.md lists every option of open', () => {
    const cells = tableRows('docs/guides/library.md', 'for', 'options').map(([, options]) => options);
    const documented = cells.join().match(/(?<=`)\w+(?=`)/g);
    const options = SERVE_SETTINGS.flatMap(({ option }) => option ?? []);
    assert.deepEqual(new Set(documented), new Set([...options, 'actor', 'onWarning']));
  });
});
