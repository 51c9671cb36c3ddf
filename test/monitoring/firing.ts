import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promtool } from '../support/programs/prometheus.ts';

const RULES = fileURLToPath(new URL('../../config/monitoring/alerts.yaml', import.meta.url));
const MINUTES = 20;

/**
 * Returns the shipped alerts that fire if the metrics stay as they are for 20 minutes. Each is a name, followed by the label `code` if it
 * has one.
 *
 * @param scrapes the response to GET /metrics of each node
 */
export function firingAlerts(...scrapes: string[]): string[] {
  const input_series = scrapes.flatMap((text, node) =>
    Array.from(text.matchAll(/^(ippool_\w+)(?:\{(.*)\})? (\S+)$/gm), ([, name, labels = '', value]) => ({
      series: `${name}{job="ippool",instance="node${node}",${labels}}`,
      values: `${value}x${MINUTES}`,
    })),
  );
  // promtool prints the result of a query only if it is unexpected, so expect no alert.
  const query = { expr: 'ALERTS{alertstate="firing"}', eval_time: `${MINUTES}m`, exp_samples: [] };
  const tests = [{ interval: '1m', input_series, promql_expr_test: [query] }];

  const folder = mkdtempSync(join(tmpdir(), 'ippool-alerts-'));
  const file = join(folder, 'test.yaml');
  writeFileSync(file, JSON.stringify({ rule_files: [RULES], tests })); // JSON is YAML
  const { status, text } = promtool(['test', 'rules', file]);
  rmSync(folder, { recursive: true });

  const found = text.matchAll(/alertname="(\w+)"(?:[^}]* code="(\w+)")?/g);
  const alerts = Array.from(found, ([, name, code]) => (code ? `${name} ${code}` : name));
  assert.equal(status === 0, alerts.length === 0, text);
  return alerts.sort();
}
