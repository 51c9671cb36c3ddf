import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startSite } from '../../../support/site.ts';

describe('a server whose heap is nearly full', () => {
  it('when the Node.js heap is nearly full, the server refuses an allocation in a network that has never had one, even in a dry run', async () => {
    const { api } = await startSite({ heapShare: () => 0.7 });
    for (const path of ['/api/v1/vms/first', '/api/v1/vms/first?dry_run=true']) {
      const { status, text } = await api.put(path).send({ nics: [{ name: 'eth0', networks: ['default'] }] });
      assert.equal(status, 507, path);
      assert.match(text, /70% full.*--max-old-space-size/);
    }
  });

  it("when the Node.js heap is nearly full, a network's only VM can still release its address and allocate one again", async () => {
    let share = 0;
    const { post, remove } = await startSite({ heapShare: () => share });
    assert.equal((await post('/ip/allocate', { vm_id: 'only' })).status, 201);
    share = 0.7;
    assert.equal((await remove('/ip/release/only')).status, 200);
    assert.equal((await post('/ip/allocate', { vm_id: 'only' })).status, 201);
  });
});
