import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { InFlight } from '../../../../src/core/engine/commit/inflight.ts';
import { isPending } from '../../../support/service.ts';

const locksIn = (id: string, ...owners: string[]) => ({ networks: [{ id }], owners });

describe('InFlight', () => {
  it('a change holds its owner and its network until its commit has ended, and no longer', async () => {
    const inFlight = new InFlight();
    void inFlight.track(locksIn('n', 'a'), Promise.resolve());

    const earlier = inFlight.before(locksIn('n', 'a'));
    assert.ok(earlier);
    await earlier;
    assert.equal(inFlight.before(locksIn('n', 'a')), undefined);
    assert.equal(inFlight.anyIn(['n']), undefined);
  });

  it('a closed network holds back its own changes only, and opens when the exclusive change closes another one', async () => {
    const inFlight = new InFlight();
    await inFlight.exclusively(async (access) => {
      await access.close(['n']);
      const opened = inFlight.before(locksIn('n')) ?? assert.fail('the network is open');
      assert.equal(await isPending(opened), true);
      assert.equal(inFlight.before(locksIn('m')), undefined);

      await access.close(['m']);
      assert.equal(await isPending(opened), false);
    });
  });
});
