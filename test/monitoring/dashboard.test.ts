import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { OPERATIONS_BY_ID } from '../../src/api/endpoints.ts';

const DASHBOARD = new URL('../../config/monitoring/dashboard.json', import.meta.url);

/** The operations of the rate class `allocate` that give out no address. */
const ONLY_CHANGING = [
  'PATCH /api/v1/allocations/{id}',
  'PATCH /api/v1/vms/{vm_id}',
  'POST /api/v1/allocations/{id}/renew',
  'POST /api/v1/networks/{network}/renumbering/confirm',
  'POST /api/v1/vms/{vm_id}/move',
];

/** Whether a query selects this value of a label. Prometheus anchors a regular expression at both ends. */
function selects(query: string, label: string, value: string): boolean {
  const [, operator, pattern] = new RegExp(`\\b${label}(=~?)"(.*?)"`).exec(query) ?? [];
  if (operator === undefined) return true;
  return operator === '=' ? pattern === value : new RegExp(`^(?:${pattern})$`).test(value);
}

describe('the dashboard', () => {
  it('the panel "Duration of an allocation" selects every operation of the API that allocates, and no other', () => {
    const ids = Object.keys(OPERATIONS_BY_ID).sort();
    const allocating = ids
      .filter((id) => OPERATIONS_BY_ID[id].rateClass === 'allocate' || id === 'POST /api/v1/allocations/bulk')
      .filter((id) => !ONLY_CHANGING.includes(id));

    const { panels } = JSON.parse(readFileSync(DASHBOARD, 'utf8'));
    const { targets } = panels.find(({ title }) => title === 'Duration of an allocation');
    assert.notEqual(targets.length, 0);
    for (const { expr } of targets) {
      const selected = ids.filter((id) => {
        const [method, route] = id.split(' ');
        return selects(expr, 'method', method) && selects(expr, 'route', route);
      });
      assert.deepEqual(selected, allocating);
    }
  });
});
