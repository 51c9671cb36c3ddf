import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { decideAdopt } from '../../../../src/core/pool/decide/adopt.ts';
import { ownerOf, Setting } from '../setting.ts';

const MAC = '52:54:00:00:00:01';

describe('decideAdopt', () => {
  it('a floating address loses the MAC that its previous VM still uses, but only if MACs must be unique', () => {
    const macAfterFailover = (unique_mac: boolean) => {
      const setting = new Setting();
      const network = setting.add('n', '10.0.0.0/28', { unique_mac });
      setting.allocate(network, 'lb1/eth0', { attributes: { mac: MAC } });
      setting.allocate(network, 'lb1/vip', { attributes: { mac: MAC, floating: true } });

      const failover = { owner: ownerOf('lb2/vip'), attributes: { floating: true }, force: true };
      return decideAdopt(network, network.byOwner(ownerOf('lb1/vip')), failover, setting.origin)[0].mac;
    };

    assert.deepEqual([macAfterFailover(true), macAfterFailover(false)], [undefined, MAC]);
  });
});
