import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Nftables } from '../../../src/features/hypervisors/agent/filter/nftables.ts';
import { Input } from '../../../src/cli/parse/input.ts';
import { inherit, inheritsAllGuests } from '../../../src/cli/setup/join/inherit.ts';

const SEGMENT = { bridge: 'br0', is_local: false, vrf: 'default', created: [], networks: [{ cidr: '10.1.0.0/24' }] };
const NETWORKS = [{ id: 'lan', kind: 'network', cidr: '10.1.0.0/24', vrf: 'default' }];

const other = (filter: string, more = {}, network_id = 'lan') => ({
  host: 'hv1',
  network_id,
  settings: { filter, keep_dhcp: false, ...more },
});
const STRICT = other('enforce', { keep_dhcp: true });

function joining(others: object[], { flags = {}, bindings = [], running = [], hasNft = true } = {}) {
  return {
    input: new Input(flags, []),
    others,
    former: { bindings },
    hypervisor: { name: 'libvirt', existingVms: async () => running.map((isRunning) => ({ isRunning })) },
    programs: { find: () => (hasNft ? 'nft' : undefined), run: async () => '[]', environment: {} },
  };
}

describe('a host that joins', () => {
  for (const [title, others, options, expected, note] of [
    [
      'copies their --keep-dhcp and --filter settings',
      [STRICT],
      { running: [false] },
      [true, 'enforce'],
      /uses --keep-dhcp --filter enforce\.$/,
    ],
    ['copies their setting --filter off', [other('off')], {}, [undefined, 'off'], /uses --filter off\.$/],
    [
      'uses --filter report instead of their --filter enforce if it has running VMs',
      [STRICT],
      { running: [false, true] },
      [true, 'report'],
      /run: ippool setup libvirt --filter enforce$/,
    ],
    [
      'includes --bridge in the suggested setup command if it already serves another bridge',
      [STRICT],
      { running: [true], bindings: [{ bridge: 'br1' }] },
      [true, 'report'],
      /libvirt --bridge br0 --filter enforce$/,
    ],
    [
      'turns traffic filtering off if nftables is not installed',
      [STRICT],
      { hasNft: false },
      [true, 'off'],
      /Install the package nftables.*--filter enforce$/,
    ],
    [
      'does not copy --filter if those hosts have different values',
      [STRICT, other('off')],
      {},
      [true, undefined],
      /uses --keep-dhcp\.$/,
    ],
    [
      'prefers its own setup flags to their settings',
      [STRICT],
      { flags: { 'keep-dhcp': false, filter: 'off' } },
      [undefined, undefined],
      /^$/,
    ],
    [
      'copies no settings from hosts that serve other networks',
      [other('enforce', { keep_dhcp: true }, 'dmz')],
      {},
      [undefined, undefined],
      /^$/,
    ],
    [
      'keeps the settings of a bridge that it already serves',
      [STRICT],
      { bindings: [{ bridge: 'br0' }] },
      [undefined, undefined],
      /^$/,
    ],
  ] as const) {
    it(`a hypervisor that joins existing hosts ${title}`, async (t) => {
      t.mock.method(Nftables.prototype, 'check', async () => undefined);
      const { segment, filter, notes } = await inherit(SEGMENT, NETWORKS, joining(others, options));
      assert.deepEqual([segment.keep_dhcp, filter], expected);
      assert.match(notes.join('\n'), note);
    });
  }

  it('the first setup of a Proxmox node inherits the flag --all-guests from the other nodes, unless --no-all-guests is given', () => {
    const others = [other('report', { all_guests: false }), other('report', { all_guests: true })];
    assert.equal(inheritsAllGuests(joining(others)), true);
    assert.equal(inheritsAllGuests(joining(others.slice(0, 1))), false);
    assert.equal(inheritsAllGuests(joining(others, { flags: { 'all-guests': false } })), false);
    assert.equal(inheritsAllGuests(joining(others, { bindings: [{ bridge: 'br1' }] })), false);
  });
});
