import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { decideMerge } from '../../../../src/core/pool/decide/merge.ts';
import { decideAddNetwork, decideRemoveNetwork } from '../../../../src/core/pool/decide/network.ts';
import { REASONS } from '../../../../src/core/pool/reservation/reservation-kind.ts';
import { growthProblems } from '../../../../src/features/hypervisors/holds/dhcp-servers.ts';
import { isLeftToRouter, keepsDhcp } from '../../../../src/features/hypervisors/holds/idle-addresses.ts';
import { rangesOf } from '../../../core/pool/setting.ts';
import { at, Guarded, macOf } from './guarded.ts';

const IN_USE = { code: 'network_in_use' };
const sized = (length: number) => ({ cidr: parseCidr(`10.0.0.0/${length}`) });
const removalOf = (site: Guarded) => decideRemoveNetwork(site.lan, true, site.origin);

function unserved(spec = {}) {
  const site = new Guarded(spec);
  for (const name of ['hv1', 'hv2']) site.report(name, { networks: [] });
  return site;
}

function mergeOf(site: Guarded) {
  site.add('beside', '10.0.0.16/28', { unique_mac: site.lan.settings.unique_mac });
  return decideMerge(site.pool, site.lan, { prefixLength: 27 }, site.origin);
}

describe('a network whose VMs an agent serves', () => {
  it('a served network cannot be deleted, merged, or allowed duplicate MACs, until its host is declared dead', () => {
    const site = new Guarded({ unique_mac: true });
    site.apply(site.hold('web', 2, 'hv1'));
    const changes = [site.update({ unique_mac: false }), mergeOf(site), removalOf(site)];
    for (const events of changes) assert.throws(() => site.guard(events), IN_USE);
    site.declareDead('hv1');
    for (const events of changes) assert.equal(site.guard(events).length, events.length);
  });

  it('a served network that already allows duplicate MACs, or has a subnet for each VM, can be edited', () => {
    const site = new Guarded({ subnet_length: 30 });
    site.give('web', 6, { host: 'hv1' });
    site.commit(site.update({ description: 'lab' }));
    assert.equal(site.lan.settings.description, 'lab');
  });

  it('an import can add a network together with its allocations while agents serve other networks', () => {
    const site = new Guarded();
    const added = decideAddNetwork(site.pool, 'new', { cidr: parseCidr('10.1.0.0/24')! }, site.origin);
    site.commit([...added, ...site.allocation('web', 2, { network: 'new', ip: '10.1.0.2', mac: macOf(2) })]);
    assert.equal(site.pool.ofVm('web').length, 1);
  });

  it('a host that names a network by its CIDR does not block a resize that overlaps that CIDR', () => {
    const site = new Guarded();
    site.report('hv2', { named_by_cidr: ['lan'] });
    site.commit(site.update(sized(27)));
    assert.equal(site.lan.cidrText, '10.0.0.0/27');
  });

  it('a host that leaves a network still has guests there if an address is held for it, or would be', () => {
    const site = new Guarded();
    site.report('hv3');
    site.apply(site.hold('web', 2, 'hv1'));
    site.give('db', 3, { host: 'hv2' });
    const hosts = ['hv1', 'hv2', 'hv3'].filter((name) => site.agents.protectsAnyFor(name, site.lan));
    assert.deepEqual(hosts, ['hv1', 'hv2']);
  });

  it('after a restore, only a recovery allocates until all hosts have registered, and the refusal names at most three of them', () => {
    const site = new Guarded();
    const allocation = site.allocation('web', 2);
    for (const name of 'abc') site.report(name, { restored_at: 1 });
    assert.throws(() => site.guard(allocation), {
      code: 'agents_pending',
      message: /from a \(agent\), b \(agent\), c \(agent\)\./,
    });
    site.report('f', { restored_at: 1 });
    assert.throws(() => site.guard(allocation), /c \(agent\) and 1 more/);
    site.commit(allocation, { isRecovery: true });
  });

  it("a router may lease a stopped VM's address only outside the ranges, and only if a host works beside its DHCP server", () => {
    const site = new Guarded({ ranges: rangesOf(['10.0.0.1-10.0.0.7']) });
    site.give('inside', 2);
    site.give('outside', 9);
    const after = (keep_dhcp: boolean) => {
      site.report('hv1', { settings: [{ network: 'lan', filter: 'off', keep_dhcp }] });
      const left = [2, 9].filter((last) => isLeftToRouter(site.hosts, site.lan, site.allocationAt(last)));
      return [keepsDhcp(site.hosts, 'hv1', site.lan), left];
    };
    assert.deepEqual(after(false), [false, []]);
    assert.deepEqual(after(true), [true, [9]]);
  });
});

describe('a network that changes its size', () => {
  it("a commit that changes a network and then deletes it reserves neither the added range nor a host's address", () => {
    for (const spec of [sized(27), { excluded: [] }]) {
      const site = new Guarded({ excluded: rangesOf([at(2)]) });
      site.report('hv1', { addresses: [at(2)] });
      site.commit([...site.update(spec), ...removalOf(site)]);
      assert.equal(site.pool.find('lan'), undefined);
    }
  });

  it('a former broadcast address is reserved in a served network, or excluded if a user has reserved it, and otherwise only retired', () => {
    const grown = (site: Guarded, reason?: string) => {
      site.give('web', 2);
      const reserved = { type: 'reservation_added', network: 'lan', reservation: 'r', range: at(15), reason };
      if (reason) site.apply([{ ...reserved, ...site.origin }]);
      site.commit(site.update({ description: 'lab' }));
      site.commit(site.update(sized(27)));
      return [site.reserved, site.lan.settings.excluded, site.lan.retired.map(({ ip }) => ip)];
    };
    assert.deepEqual(grown(new Guarded()), [['15', '16'], [], []]);
    assert.deepEqual(grown(new Guarded(), 'mine'), [['15', '16'], [at(15)], []]);
    assert.deepEqual(grown(new Guarded(), `${REASONS.host}hv1`), [['15', '15', '16'], [], []]);
    assert.deepEqual(grown(unserved()), [[], [], [at(15)]]);
    assert.deepEqual(grown(unserved(), 'mine'), [['15'], [], [at(15)]]);
  });

  it('a network that shrinks keeps one reservation for each added range that it still has', () => {
    const site = new Guarded();
    for (const length of [27, 25, 26]) site.commit(site.update(sized(length)));
    assert.deepEqual(site.reserved, ['15', '16', '31', '32']);
    assert.deepEqual(site.lan.settings.excluded, []);
  });

  it('a merge of networks that no agent serves excludes nothing', () => {
    const site = unserved();
    site.commit(mergeOf(site));
    assert.deepEqual(site.pool.network('lan').settings.excluded, []);
  });

  it('an import that replaces a network warns about DHCP only if the network is served and becomes larger', () => {
    const warns = (site: Guarded, cidr: string) =>
      site.growth.warningOf({ type: 'network_added', network: 'lan', cidr }) !== undefined;
    const cidrs = ['10.0.0.0/27', '10.0.0.0/28', '10.0.0.0/29'];
    assert.deepEqual(
      cidrs.filter((cidr) => warns(new Guarded(), cidr)),
      ['10.0.0.0/27'],
    );
    assert.equal(warns(unserved(), '10.0.0.0/27'), false);
    const site = new Guarded();
    assert.equal(site.growth.warningOf(site.update(sized(27))[0]!), undefined, 'a resize reserves the added range');
  });

  it("a host's problems say what it must do about a network that has grown", () => {
    const site = new Guarded();
    const problemsWith = (cidr: string, ...needs: string[]) =>
      growthProblems(site.lan, { name: 'hv1', subnets: [{ network: 'lan', cidr, needs }] }).join();
    assert.equal(problemsWith('10.0.0.0/28', 'restart'), '');
    site.commit(site.update(sized(27)));
    assert.match(problemsWith('10.0.0.0/28'), /until this host reports that it serves it/);
    assert.match(problemsWith('10.0.0.0/27', 'netmask'), /but the bridge has not/);
    assert.match(problemsWith('10.0.0.0/27', 'restart'), /until dnsmasq is restarted/);
    assert.equal(problemsWith('10.0.0.0/27'), '');
  });
});
