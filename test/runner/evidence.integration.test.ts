import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { missingMachine } from '../support/programs/machine.ts';
import { IS_FULL_SIZE } from '../support/size.ts';
import { FAULTS, Fixture, PASSES, SUPPORT } from './fixture.ts';

/** `host(t, TEXT)` starts a machine whose log has 100 numbered lines with that text. */
const HOSTS = `import { Machine } from '${SUPPORT}/programs/machine.ts';
  async function host(t, text) {
    const machine = await Machine.make();
    t.after(() => machine.stop());
    await machine.run('seq -f "' + text + ' %g" 100 > unit.log; mkdir state; echo ' + text + ' > state/file');
    return machine;
  }`;

/** The contents of the saved files whose path matches. */
function saved(fixture: Fixture, pattern: RegExp): string[] {
  const folder = join(fixture.folder, 'results/failures');
  const paths = existsSync(folder) ? readdirSync(folder, { recursive: true, encoding: 'utf8' }) : [];
  return paths
    .filter((path) => pattern.test(path))
    .map((path) => readFileSync(join(folder, path), 'utf8'))
    .sort();
}

describe('a failed test', { skip: missingMachine() }, () => {
  it("the test runner prints the logs and keeps the folders of a test's simulated hosts only if the test fails", async (t) => {
    const fixture = new Fixture(t, {
      'a.faults.test.ts': `${HOSTS}
        it('passes', async (t) => { await host(t, 'earlier'); });
        it('fails', async (t) => { await host(t, 'hv1'); await host(t, 'hv2'); throw new Error('a reason'); });
        it('passes too', async (t) => { await host(t, 'later'); });`,
    });
    const { stdout } = await fixture.run(FAULTS);
    for (const name of ['hv1', 'hv2']) {
      assert.match(stdout, new RegExp(`/unit\\.log <==\\n +${name} 81\\n[^=]* ${name} 100\\n`));
    }
    assert.doesNotMatch(stdout, /earlier|later/);
    assert.match(stdout, /are in .*\/results\/failures\/.*a\.faults\.test\.ts\/attempt-1\.$/m);
    assert.deepEqual(saved(fixture, /state\/file$/), ['hv1\n', 'hv2\n']);
    assert.match(saved(fixture, /attempt-1\/output\.log$/).join(), /a reason/);
    assert.deepEqual(fixture.leftovers(), []);

    fixture.write('a.faults.test.ts', PASSES);
    await fixture.run(FAULTS);
    assert.deepEqual(saved(fixture, /file$|\.log$/), []);
  });

  if (!IS_FULL_SIZE) return;

  it("the test runner prints the logs of a test's simulated hosts even if the test fails only during teardown", async (t) => {
    const test = `${HOSTS} it('leaves a corrupt journal', async (t) => {
      const machine = await host(t, 'hv1');
      await machine.run('echo nonsense > state/snapshot-1.json');
    });`;
    assert.match((await new Fixture(t, { 'a.faults.test.ts': test }).run(FAULTS)).stdout, /^ +hv1 100$/m);
  });

  it('the test runner prints the log of a simulated host that a failed test had already stopped, even if a concurrent test has passed', async (t) => {
    const test = `${HOSTS} describe('at once', { concurrency: true }, () => {
      let onStopped, onPassed;
      const [stopped, passed] = [new Promise((resolve) => (onStopped = resolve)), new Promise((resolve) => (onPassed = resolve))];
      it('passes', (t) => (t.signal.addEventListener('abort', onPassed), stopped));
      it('fails', async () => {
        await (await host({ after() {} }, 'hv1')).stop();
        onStopped();
        await passed;
        throw new Error();
      });
    });`;
    assert.match((await new Fixture(t, { 'a.faults.test.ts': test }).run(FAULTS)).stdout, /^ +hv1 100$/m);
  });

  it('if a failed test has started many servers, the test runner keeps the folders of only the 40 most recent servers', async (t) => {
    const test = `import { discard, evidenceFolder } from '${SUPPORT}/evidence.ts';
      it('fails', () => {
        for (let round = 100; round < 200; round++) {
          const folder = evidenceFolder('server-');
          fs.writeFileSync(folder + '/server.log', 'round ' + round);
          discard(folder);
        }
        throw new Error();
      });`;
    const fixture = new Fixture(t, { 'a.faults.test.ts': test });
    assert.match((await fixture.run(FAULTS)).stdout, /round 199/);
    assert.deepEqual(
      saved(fixture, /server\.log$/),
      Array.from({ length: 40 }, (_, index) => `round ${160 + index}`),
    );
  });

  it("a test's logs are shown if its process is killed", async (t) => {
    const test = `${HOSTS} it('dies', async (t) => { await host(t, 'hv1'); process.kill(process.pid, 'SIGKILL'); });`;
    const fixture = new Fixture(t, { 'a.faults.test.ts': test });
    assert.match((await fixture.run(FAULTS)).stdout, /^ +hv1 100$/m);
    assert.deepEqual([saved(fixture, /state\/file$/), fixture.leftovers()], [['hv1\n'], []]);
  });

  it("when a test fails, the runner shows the server and database logs, and keeps ippool's journal even if the test deleted it", async (t) => {
    const test = `import { startServer } from '${SUPPORT}/server.ts';
      import { startEtcd } from '${SUPPORT}/programs/etcd.ts';
      import { Postgres } from '${SUPPORT}/programs/postgres.ts';
      import { RedisServer } from '${SUPPORT}/programs/redis.ts';
      it('fails', async (t) => {
        const ippool = startServer({ args: ['--data', path('data'), '--network', '10.7.0.0/24'] });
        for (const server of await Promise.all([ippool, startEtcd(), Postgres.start(), RedisServer.start()])) await server.stop();
        fs.rmSync(path('data'), { recursive: true });
        throw new Error();
      });`;
    const fixture = new Fixture(t, { 'a.faults.test.ts': test });
    const { stdout } = await fixture.run(FAULTS);
    assert.match(stdout, /\/ippool\.log <==\n[^]*"ready on /);
    for (const name of ['m1', 'postgres', 'redis']) assert.ok(stdout.includes(`/${name}.log <==\n`), stdout);
    assert.match(saved(fixture, /journal-\d+\.jsonl$/).join(), /10\.7\.0\.0\/24/);
  });
});
