import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ADMIN, RosterSite } from './site.ts';

// Hooks and agents give a node only a little more time than one wait takes, and then report that it is down.
describe('a start on a node that has yet to begin its run waits only once for a store that does not respond', () => {
  it('with the hook', async () => {
    const site = await RosterSite.open();
    site.timeouts = 0;
    assert.deepEqual(
      [await site.call('hv1', 'vm1').catch(({ code }) => code), site.timeouts],
      ['store_unavailable', 1],
    );
  });

  it('with an agent', async () => {
    const site = await RosterSite.open();
    site.timeouts = 0;
    const start = site.app.hostVms.declare(ADMIN, { host: 'hv1' }, { vmId: 'vm1', reason: 'start', nics: [] });
    await assert.rejects(start, { code: 'store_unavailable' });
    assert.equal(site.timeouts, 1);
  });
});
