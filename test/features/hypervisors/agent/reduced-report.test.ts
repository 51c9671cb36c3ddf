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
  it('a report that is too large loses the static addresses and the kept holds last, and never turns the port filter off', () => {
    const inventory = [{ vmid: '100', name: 'x'.repeat(1000) }];
    const filter = [{ ip: '10.9.0.2' }];
    const reports = [];
    let report = { ...ESSENTIAL, inventory, kept, missing, filter };
    while ((report = reducedReport(report, refusal(413)))) reports.push(report);
    assert.deepEqual(reports, [
      { ...ESSENTIAL, inventory, kept, filter },
      { ...ESSENTIAL, inventory, kept, filter: [] },
      { ...ESSENTIAL, kept, filter: [] },
      { ...ESSENTIAL, filter: [] },
    ]);
  });

  it('an invalid entry costs only its own list', () => {
    const report = { ...ESSENTIAL, kept, defined: ['web'], problem_details: [] };
    assert.deepEqual(reducedReport({ ...report, missing }, refusal(400, 'missing[0].remedy')), report);
    assert.equal(reducedReport(report, refusal(400, 'problem_details')), undefined);
    assert.equal(reducedReport(report, refusal(503)), undefined);
  });
});
