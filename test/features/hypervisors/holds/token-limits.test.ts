import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { changeLabels } from '../../../../src/core/own-labels.ts';
import { decideAddNetwork } from '../../../../src/core/pool/decide/network.ts';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { JoinLimits } from '../../../../src/features/hypervisors/holds/join-limits.ts';
import { refuseForeignVms } from '../../../../src/features/hypervisors/holds/vm-ownership.ts';
import { rangesOf } from '../../../core/pool/setting.ts';
import { at, Guarded, macOf } from './guarded.ts';

const SCOPE = { actor: 'hv1', requestId: 'r' };
const FORBIDDEN = { code: 'forbidden' };
const HV1 = { host: 'hv1' };
const HV2 = { host: 'hv2' };
const LINKED = { ...HV1, linked_uuid: 'abcdef00-0000-4000-8000-000000000001' };

describe('the join secret of hv1', () => {
  const check = (site: Guarded, events: PoolEvent[], also?: object[]) =>
    new JoinLimits(site.options).check({ ...SCOPE, join: { ...HV1, token: 't' } }, { events, also });
  const POOL = { pools: [{ name: 'existing-1', range: rangesOf([at(9)])[0] }] };
  const LOCAL = { meta: { labels: changeLabels(undefined, { marks: { localTo: 'hv1' } }) } };

  /** Each case prepares the address 10.0.0.2, and returns the change that is refused. */
  const REFUSED: Record<string, (site: Guarded) => PoolEvent[]> = {
    'allocate a range': (site) => site.allocation('web', 2, { end_ip: at(3) }),
    'allocate for a migration': (site) => site.allocation('web', 2, { ...HV1, migrating_to: 'hv2' }),
    'allocate for a VM that another host may still run': (site) => (
      site.apply(site.hold('web', 3, 'hv2')),
      site.allocation('web', 2)
    ),
    'claim an address of another host': (site) => (site.give('', 2, HV2), site.adoption(2, 'web', {}, 'hv1')),
    'claim an address with another MAC': (site) => (site.give('', 2), site.adoption(2, 'web', { mac: macOf(9) })),
    'claim an address with another lease': (site) => (site.give('', 2), site.adoption(2, 'web', { expires_at: 1e9 })),
    'claim an address for another host': (site) => (site.give('', 2), site.adoption(2, 'web', {}, 'hv2')),
    'release the address of a migrating VM': (site) => (
      site.give('web', 2, { ...HV1, migrating_to: 'hv2' }),
      site.releaseOf(2)
    ),
    "release a user's linked address": (site) => (site.give('web', 2, LINKED), site.releaseOf(2)),
    'give an address a lease': (site) => (site.give('web', 2, HV1), site.change(2, { expires_at: 1e9 })),
  };
  for (const [title, changeOf] of Object.entries(REFUSED)) {
    it(`a join secret cannot ${title}`, () => {
      const site = new Guarded();
      const events = changeOf(site);
      assert.throws(() => check(site, events), { ...FORBIDDEN, message: /change to 10\.0\.0\.2$/ });
    });
  }

  it('a join secret cannot add a network, or change anything outside the pool', () => {
    const site = new Guarded();
    const added = decideAddNetwork(site.pool, 'new', { cidr: parseCidr('10.1.0.0/24')! }, site.origin);
    const refusal = { ...FORBIDDEN, message: /change to the network$/ };
    assert.throws(() => check(site, added), refusal);
    assert.throws(() => check(site, [], [{ type: 'host_removed', name: 'hv2', ...site.origin }]), refusal);
  });

  it("a join secret can narrow a network that no other host serves, and add setup's label, but no other label and no pool", () => {
    const site = new Guarded();
    const changes = [{ ranges: rangesOf([at(2)]) }, LOCAL].map((spec) => site.update(spec));
    for (const events of changes) assert.throws(() => check(site, events), FORBIDDEN);
    site.report('hv2', { networks: [] });
    for (const events of changes) check(site, events);
    for (const spec of [POOL, { meta: { labels: { team: 'web' } } }]) {
      assert.throws(() => check(site, site.update(spec)), FORBIDDEN);
    }
  });
});

describe('the token of hv1', () => {
  const check = (site: Guarded, events: PoolEvent[], assurances?: object) =>
    refuseForeignVms(site.options, { ...SCOPE, ...HV1 }, { events, assurances });

  it("a host's token cannot give an address to another host's VM, except through its agent or once the VM's lease has ended", () => {
    const site = new Guarded();
    site.give('web/eth0', 2, { ...HV2, expires_at: site.now + 1000 });
    site.give('', 3, HV1);
    for (const events of [site.allocation('web/eth1', 4, HV1), site.adoption(3, 'web/eth1', {}, 'hv1')]) {
      assert.throws(() => check(site, events), { code: 'host_mismatch' });
      check(site, events, {});
    }
    site.now = site.allocationAt(2).attributes.expires_at!;
    check(site, site.allocation('web/eth1', 4, HV1));
  });

  it("a request with a host's token may end the expired lease of another host's VM to take its address", () => {
    const site = new Guarded();
    site.give('web/eth0', 2, HV2);
    site.give('web/eth1', 3, { expires_at: site.now });
    check(site, [...site.releaseOf(3), ...site.allocation('db', 3, HV1)]);
  });

  it("a host's token cannot edit, hand over, or release an address that a user entered for a linked VM, unless it is floating", () => {
    const changesOf = (site: Guarded) => [
      site.change(2, { hostname: 'www' }),
      site.adoption(2, 'db'),
      site.releaseOf(2),
    ];
    const [entered, floating, unlinked] = [LINKED, { ...LINKED, floating: true }, HV1].map((attributes) => {
      const site = new Guarded();
      site.give('web', 2, attributes);
      return site;
    });
    for (const events of changesOf(entered)) assert.throws(() => check(entered, events), FORBIDDEN);
    for (const site of [floating, unlinked]) for (const events of changesOf(site)) check(site, events);
  });
});
