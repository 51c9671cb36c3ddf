import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { filterOf } from '../../../src/cli/setup/filter.ts';

/** The kernel of the tests may lack Open vSwitch, so this is only what `ip` prints about it. */
const LINKS = JSON.stringify([{ ifname: 'br0', linkinfo: { info_kind: 'openvswitch' }, addr_info: [] }]);

function choose(nft: string | undefined, flag?: string, bindings: object[] = []) {
  const setup = { input: { oneOf: () => flag }, programs: { find: () => nft, run: async () => LINKS } };
  return filterOf({ bridge: 'br0' }, { bindings }, setup);
}

describe('the port filter that setup chooses where none can work', () => {
  for (const [nft, cause] of [
    [undefined, /package nftables/],
    ['nft', /Open vSwitch/],
  ] as const) {
    it(`if the host cannot filter VM traffic, setup leaves filtering off by default, and refuses --filter with the cause: ${cause.source}`, async () => {
      for (const flag of [undefined, 'off']) assert.deepEqual(await choose(nft, flag), {});
      for (const flag of ['report', 'enforce']) await assert.rejects(choose(nft, flag), cause);
    });
  }

  it("repeating setup keeps a bridge's traffic filter setting (--filter), even if the host cannot filter traffic", async () => {
    for (const setting of [{}, { filter: 'enforce' }]) {
      assert.deepEqual(await choose(undefined, undefined, [{ bridge: 'br0', ...setting }]), setting);
    }
  });
});
