import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Ignored } from '../../src/api/unknown-names/members.ts';
import { rowChecker } from '../../src/api/unknown-names/rows.ts';
import { NetworkAllocation } from '../../src/api/schemas/allocations.ts';
import { ObservationRequest } from '../../src/api/schemas/discovery.ts';
import { AllocationRow } from '../../src/api/schemas/imports.ts';
import { checker } from '../../src/api/validation/validate.ts';
import { finish } from '../../src/base/collections/steps.ts';
import { parsedBody } from '../../src/server/http/requests/large-json.ts';

describe('the cost of odd bodies', () => {
  it('validating an import row with 50 unknown fields stays cheap, with at most five toLowerCase calls per field', (t) => {
    const check = rowChecker('allocation row', AllocationRow, NetworkAllocation);
    const row = (count: number) => ({
      vm_id: 'a',
      ...Object.fromEntries(Array.from({ length: count }, (_, n) => [`column${n}`, n])),
    });
    finish(check(row(1), new Map()));
    const body = row(50);
    const ignored = new Map<string, Ignored>();
    const lowered = t.mock.method(String.prototype, 'toLowerCase');
    finish(check(body, ignored));
    lowered.mock.restore();
    assert.equal(ignored.size, 50);
    assert.ok(lowered.mock.callCount() <= 5 * 50, `${lowered.mock.callCount()} names were normalized`);
  });

  const check = checker(ObservationRequest);
  /** The problem of a push whose resources are all the same valid one, except for some, and how often that one was read. */
  function refuse(count: number, others: Readonly<Record<number, object>> = {}, provider: unknown = 'hv-7') {
    let reads = 0;
    const valid = Object.defineProperty({ kind: 'vm' }, 'id', { enumerable: true, get: () => `vm-${reads++}` });
    const listing = (resources: object[]) => ({ kind: 'vm', complete: true, resources });
    const resources = Object.assign(new Array<object>(count).fill(valid), others);
    const checked = check({ provider, listings: [listing([]), listing(resources)] });
    return { field: 'problem' in checked ? checked.problem.field : undefined, reads };
  }

  it('validation rejects an overlong nested list without looking for errors in its entries', () => {
    const { field, reads } = refuse(50_001);
    assert.equal(field, 'listings[1].resources');
    assert.ok(reads <= refuse(50_000).reads + refuse(1).reads, `${reads} reads`);
  });

  it('validation explains only the first invalid entry of a long list', () => {
    const { field, reads } = refuse(1000, { 700: { kind: 'vm' }, 900: { kind: 'vm', id: 7 } });
    assert.equal(field, 'listings[1].resources[700].id');
    assert.ok(reads <= 2 * refuse(700).reads, `${reads} reads`);
  });

  it('a validation error names the invalid field even if the request also contains a valid list of 1,000 entries', () => {
    assert.equal(refuse(1000, {}, 7).field, 'provider');
  });

  it('a body with more than a million objects is refused before it is parsed', async (t) => {
    const parse = t.mock.method(JSON, 'parse');
    await assert.rejects(async () => parsedBody(Buffer.from(`[${'{},'.repeat(999_999)}{}]`)), { code: 'invalid_json' });
    assert.equal(parse.mock.callCount(), 0);
  });
});
