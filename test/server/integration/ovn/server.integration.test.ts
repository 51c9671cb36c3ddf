import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startServer } from '../../../support/server.ts';

describe('the API of OVN-Kubernetes in the server', () => {
  it('the OVN-Kubernetes API exists only with --ovn', async (t) => {
    for (const [flags, status] of [
      [[], 404],
      [['--ovn'], 200],
    ] as const) {
      const server = await startServer({ args: ['--memory', ...flags] });
      t.after(() => server.stop());
      assert.equal((await fetch(`${server.url}/ovn/v1/status`)).status, status);
    }
  });
});
