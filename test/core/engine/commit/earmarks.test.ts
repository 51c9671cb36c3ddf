import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { finish } from '../../../../src/base/collections/steps.ts';
import { Earmarks } from '../../../../src/core/engine/commit/earmarks.ts';
import { Setting } from '../../pool/setting.ts';

const MAC = '52:54:00:00:00:01';
const ALLOCATED = { type: 'ip_allocated', network: 'unique', ip: '10.0.0.5', vm_id: 'a', nic: '', mac: MAC };

/** Earmarks one event. `withheld` lists what later decisions must skip. */
function earmark(event: object) {
  const setting = new Setting();
  const networks = [setting.add('unique', '10.0.0.0/28', { unique_mac: true }), setting.add('plain', '10.1.0.0/28')];
  const earmarks = new Earmarks(setting.pool);
  earmarks.add([{ ...ALLOCATED, ...event }]);

  const withheld = () => [
    ...(networks.some(({ freeSpace }) => !freeSpace.has(5n)) ? ['address'] : []),
    ...(networks.some(({ pendingMacs }) => pendingMacs.vmOf(MAC) !== undefined) ? ['MAC'] : []),
  ];
  return { earmarks, withheld };
}

describe('Earmarks', () => {
  for (const [title, event, expected] of [
    ['an allocation earmarks its address and its MAC', {}, ['address', 'MAC']],
    ['an allocation without a MAC earmarks only its address', { mac: undefined }, ['address']],
    ['an allocation without a VM earmarks only its address', { vm_id: '' }, ['address']],
    ['a MAC is not earmarked where MACs need not be unique', { network: 'plain', ip: '10.1.0.5' }, ['address']],
    ['an update earmarks only its MAC', { type: 'ip_updated' }, ['MAC']],
    ['an adoption earmarks only its MAC', { type: 'ip_adopted' }, ['MAC']],
    ['a release earmarks nothing', { type: 'ip_released' }, []],
    ['an allocation in a network that the same commit adds earmarks nothing', { network: 'new' }, []],
  ] as const) {
    it(title, () => {
      const { earmarks, withheld } = earmark(event);
      assert.deepEqual(withheld(), expected);
      assert.equal(earmarks.size, expected.length);
    });
  }

  for (const [how, clear] of Object.entries({
    'at once': (earmarks: Earmarks) => earmarks.clear(),
    'in slices': (earmarks: Earmarks) => finish(earmarks.clearStepwise()),
  })) {
    it(`addresses and MACs are available again when their earmarks are cleared ${how}`, () => {
      const { earmarks, withheld } = earmark({});
      clear(earmarks);
      assert.deepEqual(withheld(), []);
    });
  }
});
