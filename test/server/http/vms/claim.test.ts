import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startVmSite } from './site.ts';

describe('the host of an address that another VM claims', () => {
  async function claim(change: object) {
    const { give, patch } = await startVmSite();
    const { id } = await give({ vm_id: 'old', network: 'lan', host: 'hv1' });
    await give({ vm_id: 'elsewhere', network: 'wan', host: 'hv2' });
    const { status, text, body } = await patch(`/allocations/${id}`, { force: true, ...change });
    assert.equal(status, 200, text);
    return body.host;
  }

  it('the address keeps its host', async () => {
    assert.equal(await claim({ vm_id: 'new' }), 'hv1');
  });

  it('the address joins the host that its new owner already has', async () => {
    assert.equal(await claim({ vm_id: 'elsewhere' }), 'hv2');
  });
});
