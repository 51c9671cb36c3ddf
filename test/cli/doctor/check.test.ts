import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type CheckList, findFaults, runChecks } from '../../../src/cli/doctor/check.ts';
import { doctorOnly, problem, unknown, warning } from '../../../src/cli/doctor/diagnosis.ts';
import { printDiagnoses } from '../../../src/cli/doctor/print.ts';

const fault = (what: string, level = problem) => level('Test', what, 'mend it');
const alarms = async (list: CheckList, ignored: string[] = []) =>
  (await findFaults(async () => list, ignored)).map(({ code, what }) => `${code}: ${what}`);

describe("doctor's last line", () => {
  it('a piped doctor names what it could not check', async () => {
    const lines: string[] = [];
    const out = { stdout: { isTTY: false }, columns: Infinity, line: (text: string) => lines.push(text) };
    await printDiagnoses(out, [unknown('Tokens', 'not allowed', 'set IPPOOL_TOKEN')], 0);
    assert.equal(lines.at(-1), '\nNo problem found. Could not check: Tokens.');
  });
});

describe('the list of checks', () => {
  it('status --check leaves out what is ignored or only for doctor, and doctor reports everything', async () => {
    const list: CheckList = {
      first: { doctorOnly: 'writes', run: () => [fault('slow disk')] },
      second: { code: 'hooks', run: () => [doctorOnly('advice', fault('edited')), fault('missing')] },
      third: { code: 'gateway', run: () => [fault('moved')] },
    };
    assert.deepEqual(await alarms(list, ['gateway']), ['hooks: missing']);
    assert.deepEqual(
      await runChecks(list),
      ['slow disk', 'edited', 'missing', 'moved'].map((what) => fault(what)),
    );
  });

  it('a check with a code of its own can be ignored alone, or with the others of its kind', async () => {
    const list: CheckList = {
      first: { code: 'dns_fault', ownCode: 'resolver', run: () => [fault('silent', warning)] },
      second: { code: 'dns_fault', run: () => [fault('taken')] },
    };
    assert.deepEqual(await alarms(list, ['resolver']), ['dns_fault: taken']);
    assert.deepEqual(await alarms(list, ['dns_fault']), []);
  });

  it('a check that cannot tell stays silent, unless it must tell', async () => {
    for (const run of [() => [unknown('Test', 'no access')], () => Promise.reject(new Error('no access'))]) {
      assert.deepEqual(await alarms({ only: { code: 'gateway', run } }), []);
      assert.deepEqual(await alarms({ only: { code: 'backup', mustTell: true, run } }), ['backup: no access']);
    }
  });

  it('a problem hides the later findings of its code, but a warning does not', async () => {
    const list: CheckList = {
      first: { code: 'agent', run: () => [fault('disabled', warning)] },
      second: { code: 'agent', run: () => [fault('stopped')] },
      third: { code: 'agent', run: () => [fault('silent')] },
      fourth: { code: 'hooks', run: () => [fault('missing')] },
    };
    assert.deepEqual(await alarms(list), ['agent: disabled', 'agent: stopped', 'hooks: missing']);
  });
});
