import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { describe, it } from 'node:test';

const SOURCE = new URL('../src/', import.meta.url);
const DECLARATION = /^export (?:abstract |async )?(?:class|const|function\*?|interface|type) (\w+)/gm;

/** The things of the model that keep their name as a schema of the API, which describes the same thing as JSON. */
const ALSO_SCHEMAS = [
  'Allocation',
  'BlockStatus',
  'CarveStrategy',
  'CooldownPolicy',
  'Drift',
  'Host',
  'HostWait',
  'Lifetime',
  'Network',
  'LostQuorum',
  'NetworkStatus',
  'PlanStrategy',
  'Policy',
  'Proposal',
  'Provider',
  'Renumbering',
  'Reservation',
  'ReservationKind',
  'Resource',
  'ResourceKind',
  'Tenure',
  'Token',
  'Vm',
  'Webhook',
];
/** The library's `Pool` and the schema `Pool` are unrelated, but both are released. */
const RELEASED_TWICE = ['Pool'];

/** Maps each exported name to the files that declare it. Re-exports do not count. */
function exportedNames(): Map<string, string[]> {
  const names = new Map<string, string[]>();
  for (const file of readdirSync(SOURCE, { recursive: true, encoding: 'utf8' }).sort()) {
    if (!/\.tsx?$/.test(file)) continue;
    const text = readFileSync(new URL(file, SOURCE), 'utf8');
    for (const name of new Set([...text.matchAll(DECLARATION)].map((match) => match[1]!))) {
      names.set(name, [...(names.get(name) ?? []), file]);
    }
  }
  return names;
}

describe('the exports of src/', () => {
  it('the exports of src/ have unique names', () => {
    const exceptions = [...ALSO_SCHEMAS, ...RELEASED_TWICE];
    const names = exportedNames();
    const shared = [...names].filter(([name, files]) => {
      const counted = exceptions.includes(name) ? files.filter((file) => !file.startsWith('api/schema')) : files;
      return counted.length > 1;
    });
    assert.deepEqual(Object.fromEntries(shared), {}, 'rename one of these exports, so that its name says what it is');
    assert.deepEqual(
      exceptions.filter((name) => names.get(name)?.length !== 2),
      [],
      'these exceptions are no longer needed',
    );
  });
});
