import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MAX_STICKY } from '../../../../src/core/pool/space/cooldown.ts';
import { Setting } from '../setting.ts';

describe('sticky addresses', () => {
  it('a network remembers a limited number of previous owners of sticky addresses, and forgets the oldest first', () => {
    const setting = new Setting();
    const network = setting.add('n', '10.0.0.0/30', { sticky_seconds: 600 });
    for (let n = 0; n <= MAX_STICKY + 10; n++) {
      setting.allocate(network, `vm${n}`);
      setting.release(network, `vm${n}`);
    }
    assert.equal(network.cooldown.sticky.size, MAX_STICKY);
    assert.equal(network.cooldown.returnable().length, MAX_STICKY);
    assert.equal(network.cooldown.of({ vm_id: 'vm10', nic: '' }), undefined);
    assert.notEqual(network.cooldown.of({ vm_id: 'vm11', nic: '' }), undefined);
  });
});
