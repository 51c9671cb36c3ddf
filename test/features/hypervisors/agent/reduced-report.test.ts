import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ApiError } from '../../../../src/client/client.ts';
import { reducedReport } from '../../../../src/features/hypervisors/agent/reduced-report.ts';

const ESSENTIAL = { bindings: [], confirmed: ['res_1'], addresses: ['10.9.0.1'], peers: ['pve1'] };
const kept = [{ id: 'res_2', by: 'saved' }];
const missing = [{ vm_id: 'vm1', remedy: 'x'.repeat(500) }];

const refusal = (status: number, field?: string) =>
  new ApiError({ status, code: 'invalid_request', error: 'Refused', details: { field } });

describe('reducedReport', () => {
  it('a report that is too large loses its longest list first, and never turns the port filter off', () => {
    const reports = [];
    let report = { ...ESSENTIAL, kept, missing, filter: [{ ip: '10.9.0.2' }] };
    while ((report = reducedReport(report, refusal(413)))) reports.push(report);
    assert.deepEqual(reports, [
      { ...ESSENTIAL, kept, filter: [{ ip: '10.9.0.2' }] },
      { ...ESSENTIAL, filter: [{ ip: '10.9.0.2' }] },
      { ...ESSENTIAL, filter: [] },
    ]);
  });

  it('a service of 1.2.0 gets everything but the fields that it does not know', () => {
    const known = { ...ESSENTIAL, kept, missing };
    assert.deepEqual(reducedReport({ ...known, defined: [] }, refusal(400, 'defined')), known);
    assert.equal(reducedReport(known, refusal(400)), undefined);
  });

  it('an invalid entry costs only its own list', () => {
    const report = { ...ESSENTIAL, kept, defined: [] };
    assert.deepEqual(reducedReport({ ...report, missing }, refusal(400, 'missing[0].remedy')), report);
    assert.equal(reducedReport(report, refusal(503)), undefined);
  });
});
