import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { pageText } from '../support/page.ts';

const RULES = fileURLToPath(new URL('../../config/monitoring/alerts.yaml', import.meta.url));
const TESTS = fileURLToPath(new URL('alerts.yaml', import.meta.url));

describe('the alerts', () => {
  const text = readFileSync(RULES, 'utf8');
  const alerts = [...text.matchAll(/- alert: (\w+)/g)].map(([, name = '']) => name);

  it('every alert has a test', () => {
    const tests = readFileSync(TESTS, 'utf8');
    const tested = [...tests.matchAll(/alertname="(\w+)"/g)].map(([, name = '']) => name);
    assert.deepEqual(alerts, tested);
  });

  it('every alert links to its runbook, and every runbook has an alert', () => {
    const links = [...text.matchAll(/runbook_url: \S+\/docs\/operate\/runbooks\.md#(\w+)/g)].map(
      ([, anchor = '']) => anchor,
    );
    assert.deepEqual(
      links,
      alerts.map((name) => name.toLowerCase()),
    );
    const page = pageText('docs/operate/runbooks.md');
    assert.deepEqual(
      [...page.matchAll(/^## (\w+)$/gm)].map(([, heading]) => heading),
      alerts,
    );
    for (const part of page.split(/^## /m).slice(1)) {
      assert.deepEqual(
        [...part.matchAll(/^\*\*(.+?):\*\*/gm)].map(([, name]) => name),
        ['Problem', 'Check', 'Fix'],
        part,
      );
    }
  });
});
