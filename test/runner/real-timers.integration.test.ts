import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Fixture } from './fixture.ts';

for (const kind of ['Timeout', 'Interval']) {
  it(`while a test mocks timers, clear${kind} cancels both mock timers and real timers that were set earlier`, async (t) => {
    const test = `import assert from 'node:assert/strict';
      it('clears', async (t) => {
        const [fired, originals] = [[], [clearTimeout, clearInterval]];
        const real = set${kind}(() => fired.push('real'), 1).unref();
        t.mock.timers.enable({ apis: ['set${kind}'] });
        clear${kind}(real);
        clear${kind}(set${kind}(() => fired.push('mock'), 1));
        set${kind}(() => fired.push('kept'), 1);
        t.mock.timers.tick(1);
        t.mock.timers.reset();
        await new Promise((resolve) => setTimeout(resolve, 1));
        assert.deepEqual(fired, ['kept']);
        assert.deepEqual([clearTimeout, clearInterval], originals);
      });`;
    const { status, stdout } = await new Fixture(t, { 'a.test.ts': test }).run();
    assert.equal(status, 0, stdout);
  });
}
