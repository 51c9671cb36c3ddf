import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { checkResolver } from '../../../src/cli/doctor/resolver.ts';
import { Input } from '../../../src/cli/parse/input.ts';
import { dnsmasqSteps } from '../../../src/cli/setup/dnsmasq.ts';
import { planDomain } from '../../../src/cli/setup/domain.ts';
import { LibvirtSetup } from '../../../src/cli/setup/libvirt/libvirt.ts';
import { Libvirtd } from '../../../src/cli/setup/libvirt/libvirtd.ts';
import { newXml } from '../../../src/cli/setup/libvirt/network-xml.ts';
import { newNetworkSegment } from '../../../src/cli/setup/libvirt/new-network.ts';
import { resolvedNotes } from '../../../src/cli/setup/libvirt/resolved.ts';
import { bindingOf } from '../../../src/cli/setup/record.ts';
import { optionLines } from '../../../src/features/hypervisors/dnsmasq/options.ts';
import { parseCidr } from '../../../src/base/net/cidr.ts';

const bridge = (domain?: string, more = {}) => ({
  bridge: 'br0',
  is_local: false,
  vrf: 'default',
  created: [],
  networks: [{ cidr: '10.1.0.0/24', ...(domain && { domain }) }],
  ...more,
});
const network = (domain?: string, mark?: string) => ({
  id: 'lan',
  kind: 'network',
  cidr: '10.1.0.0/24',
  vrf: 'default',
  domain,
  labels: mark ? { 'ippool/dedicated-domain': mark } : {},
});
const DEDICATED = bridge('a.test', { dedicated_domain: 'a.test' });
const FLAG = { 'dedicated-domain': true };

/** Returns the recorded domain, the dedicated domain, and the texts of the steps and notes. */
function plan(segment: object, flags: object, existing: object, more = {}) {
  const setup = { input: new Input(flags, []), recorded: [segment], networks: [existing], ...more };
  const { segment: result, steps, notes } = planDomain(segment, setup);
  return [result.networks[0].domain, result.dedicated_domain, [...steps.map(({ text }) => text), ...notes].join('\n')];
}

const FOLDER = '/var/lib/ippool-dnsmasq/bridge-br0';
const DNSMASQ_PROCESS = { '/proc/42/stat': '42 (dnsmasq) S 1' };

/** Makes setup and doctor read these files instead of the host's. Each file is newer than the one before it. */
function useHostFiles(t: TestContext, files: Record<string, string>): void {
  const root = fs.mkdtempSync(join(tmpdir(), 'host-files-'));
  for (const [index, [path, text]] of Object.entries(files).entries()) {
    fs.mkdirSync(dirname(root + path), { recursive: true });
    fs.writeFileSync(root + path, text);
    fs.utimesSync(root + path, index + 1, index + 1);
  }
  const isMoved = (path: string) =>
    /^\/(?:etc\/ippool|var\/lib\/ippool|run\/(?:systemd|libvirt)|proc\/42\/|sys\/class\/net)/.test(path);
  for (const name of ['existsSync', 'readFileSync', 'readdirSync', 'statSync'] as const) {
    const real = fs[name];
    t.mock.method(fs, name, (path, ...rest) => real(isMoved(path) ? root + path : path, ...rest));
  }
  syncBuiltinESMExports();
  t.after(() => {
    t.mock.restoreAll();
    syncBuiltinESMExports();
    fs.rmSync(root, { recursive: true });
  });
}

describe('the DNS domain of a setup', () => {
  it('by default, setup treats a DNS domain as used only by VMs when it creates a network with vm.internal, but not with a custom domain', () => {
    const create = (flags: object) =>
      newNetworkSegment(new Input(flags, []), { onHost: [], inService: [], bridges: [] }).dedicated_domain;
    assert.deepEqual([create({}), create({ domain: 'example.com' })], ['vm.internal', undefined]);
    const nat = bridge('vm.internal', { libvirt_network: 'ippool' });
    assert.deepEqual(plan(nat, {}, network('vm.internal')), ['vm.internal', undefined, '']);
  });

  it('repeating setup with another --domain changes the DNS domain both in setup.json and in the service', () => {
    assert.deepEqual(plan(bridge(), { domain: 'B.test', ...FLAG }, network()), [
      'B.test',
      'b.test',
      'Give the ippool network 10.1.0.0/24 the DNS domain B.test',
    ]);
    assert.deepEqual(plan(bridge(), { domain: 'b.test' }, network('b.test')), ['b.test', undefined, '']);
  });

  it('repeating setup with the original --domain does not revert a DNS domain that has since been changed in the service', () => {
    assert.deepEqual(plan(DEDICATED, { domain: 'a.test' }, network('com')), ['a.test', 'a.test', '']);
    assert.throws(() => plan(DEDICATED, FLAG, network('com')), /--dedicated-domain needs --domain/);
    assert.match(plan(DEDICATED, { domain: 'a.test', ...FLAG }, network('com'))[2], /a\.test instead of com$/);
  });

  it('"ippool setup --dedicated-domain" gives an existing network the requested DNS domain, but refuses to overwrite a different domain', () => {
    const first = (flags: object, existing: object) => plan(bridge('a.test'), flags, existing, { recorded: [] });
    const flags = { domain: 'a.test', ...FLAG };
    for (const given of [flags, FLAG]) {
      assert.deepEqual(first(given, network()), [
        'a.test',
        'a.test',
        'Give the ippool network 10.1.0.0/24 the DNS domain a.test',
      ]);
    }
    assert.deepEqual(first(flags, network('A.test')), ['a.test', 'a.test', '']);
    assert.throws(
      () => first(flags, network('b.test')),
      /--domain differs from b\.test.*: ippool network update lan --domain a\.test$/,
    );
  });

  it("a host's first setup with --domain alone does not change the DNS domain of a network that already exists in the service", () => {
    const nat = { ...DEDICATED, libvirt_network: 'ippool' };
    const first = (segment: object, existing: object) =>
      plan(segment, { domain: 'a.test' }, existing, { recorded: [] });
    for (const existing of [network(), network('b.test')]) {
      for (const segment of [bridge('a.test'), nat]) {
        assert.deepEqual(first(segment, existing), ['a.test', undefined, '']);
      }
    }
    assert.deepEqual(first(nat, network('a.test')), ['a.test', 'a.test', '']);
  });

  it("repeating setup with just --dedicated-domain marks a NAT network's current DNS domain as used only by VMs", () => {
    const selected = { libvirt_network: 'ippool' };
    const result = plan(bridge('vm.internal', selected), FLAG, network('vm.internal'), { selected });
    assert.deepEqual(result, ['vm.internal', 'vm.internal', '']);
  });

  it('setup stops treating a DNS domain as used only by VMs when --domain changes or --no-dedicated-domain is given', () => {
    const [, dedicated, text] = plan(DEDICATED, { domain: 'b.test' }, network('a.test'));
    assert.equal(dedicated, undefined);
    assert.match(text, /repeat this command with --dedicated-domain\.$/);
    assert.deepEqual(plan(DEDICATED, { 'dedicated-domain': false }, network('a.test')), ['a.test', undefined, '']);
  });

  it('setup rejects a --domain that is not a DNS name, and the flag --dedicated-domain if no DNS domain is set', () => {
    assert.throws(() => plan(bridge(), { domain: 'a/b' }, network()), /--domain must be a DNS name/);
    assert.throws(() => plan(bridge(), FLAG, network()), /--dedicated-domain needs --domain/);
  });

  it('on a host with several networks, setup changes the DNS domain only of the network that --name or --bridge selects', () => {
    const recorded = [bridge('vm.internal', { libvirt_network: 'ippool' }), DEDICATED];
    const change = (flags: object, selected?: object) =>
      plan(DEDICATED, flags, network('a.test'), { recorded, selected });
    for (const flags of [{ domain: 'b.test' }, FLAG]) {
      assert.throws(() => change(flags), /needs --name ippool or --bridge br0,/);
    }
    assert.deepEqual(change({ domain: 'vm.internal' }), ['a.test', 'a.test', '']);
    assert.deepEqual(change({ domain: 'b.test' }, { libvirt_network: 'ippool' }), ['a.test', 'a.test', '']);
    assert.equal(change({ domain: 'b.test' }, { bridge: 'br0' })[0], 'b.test');
  });

  it("if the service records that a network's DNS domain is used only by VMs, setup of a new bridge for that network inherits the setting", () => {
    const marked = network('a.test', 'a.test');
    const isNew = { recorded: [] };
    assert.deepEqual(plan(bridge(), {}, marked, isNew).slice(0, 2), ['a.test', 'a.test']);
    for (const [, dedicated] of [
      plan(bridge(), {}, marked),
      plan(bridge(), {}, network('b.test', 'a.test'), isNew),
      plan(bridge(), {}, network('a.test'), isNew),
      plan(bridge(), { 'dedicated-domain': false }, marked, isNew),
      plan(bridge('b.test'), { domain: 'b.test' }, marked, isNew),
      plan(bridge(undefined, { libvirt_network: 'nat' }), {}, marked, isNew),
    ]) {
      assert.equal(dedicated, undefined);
    }
  });
});

describe('the repair of a DNS domain', () => {
  const nat = (domain: string, more = {}) => bridge(domain, { libvirt_network: 'ippool', ...more });

  it("repeating setup with --domain corrects an outdated DNS domain in a libvirt network's XML only if ippool created that network", async (t) => {
    useHostFiles(t, { '/run/libvirt/network/ippool.pid': '42', ...DNSMASQ_PROCESS });
    const networks = t.mock.method(Libvirtd.prototype, 'networks');
    t.mock.method(Libvirtd.prototype, 'change', async () => {});
    const define = t.mock.method(Libvirtd.prototype, 'define', async () => {});
    const setup = new LibvirtSetup({ require: String, run: async () => '[]' });
    /** Returns the domains with which setup defines the network. */
    const defined = async (stored: string, live: string, given?: string, segment = nat('b.test')) => {
      const xml = { stored: newXml(nat(stored)), live: newXml(nat(live)) };
      networks.mock.mockImplementation(async () => [{ name: 'ippool', isAutostarted: true, ...xml }]);
      define.mock.resetCalls();
      for (const step of (await setup.planSegment(segment, given)).steps) await step.run();
      return define.mock.calls.map((call) => /<domain name="(.*?)"/.exec(call.arguments[0])[1]);
    };
    assert.deepEqual(await defined('a.test', 'a.test', 'b.test'), ['b.test']);
    assert.deepEqual(await defined('b.test', 'a.test', 'b.test'), ['b.test']);
    assert.deepEqual(await defined('B.test', 'B.test', 'b.test'), []);
    assert.deepEqual(await defined('a.test', 'a.test'), []);
    assert.deepEqual(await defined('a.test', 'a.test', 'b.test', nat('b.test', { former_dhcp: {} })), []);
  });

  it("a repeated setup warns if systemd-resolved has not accepted the VMs' DNS domain, and prints no warning otherwise", async () => {
    const segment = nat('a.test', {
      dedicated_domain: 'a.test',
      networks: [{ cidr: '10.1.0.0/24', gateway: 'first' }],
    });
    const notes = (stdout: string, isSuccess = true) =>
      resolvedNotes(segment, { find: String, attempt: async () => ({ isSuccess, stdout }) }, false);
    assert.match((await notes('')).join(), /^systemd-resolved has not accepted a\.test/);
    assert.deepEqual([await notes('a.test 10.1.0.1'), await notes('', false)], [[], []]);
  });

  for (const [outcome, situation, segment, config] of [
    ['does not ask', 'without a VM-only DNS domain', bridge(), ''],
    ['asks', 'with a VM-only DNS domain', DEDICATED, 'local=/a.test/\n'],
    ['asks', 'whose DNS domain is no longer only for VMs', bridge('a.test'), 'local=/a.test/\n'],
  ] as const) {
    it(`without systemd, setup ${outcome} the user to restart a dnsmasq with outdated settings on a bridge ${situation}`, async (t) => {
      useHostFiles(t, { ...DNSMASQ_PROCESS, [`${FOLDER}/pid`]: '42', [`${FOLDER}/ippool.conf`]: config });
      const steps = await dnsmasqSteps(segment, {});
      assert.deepEqual(steps, outcome === 'asks' ? [{ text: 'Restart the dnsmasq on br0' }] : []);
    });
  }

  for (const [situation, cidr, domain, hosts, flags] of [
    ["with the network's own DNS domain", '10.1.0.0/24', 'a.test', '10.1.0.2 db.prod.a.test', ' --domain a.test'],
    [
      'with an example DNS domain for a network that has none',
      '10.1.0.0/24',
      undefined,
      '10.1.0.2 db.prod',
      ' --domain vm.example.com',
    ],
    ['without --domain for an IPv6 network', 'fd00::/64', 'a.test', 'fd00::2 db.prod.a.test', ''],
  ] as const) {
    it(`if a VM name that contains a dot does not resolve, ippool doctor suggests a setup command ${situation}`, async (t) => {
      const options = optionLines({ cidr: parseCidr(cidr), domain });
      useHostFiles(t, { [`${FOLDER}/hosts/vm`]: hosts, [`${FOLDER}/options/subnet`]: options });
      // Without getent, no name resolves.
      const programs = { environment: { PATH: '/nonexistent' } };
      const [{ remedy }] = await checkResolver(bridge(undefined, { networks: [{ cidr }] }), programs, 'run: setup');
      assert.equal(remedy.split('run: ')[1], `setup --bridge br0${flags} --dedicated-domain`);
    });
  }

  it('ippool doctor does not blame resolv.conf for a name that does not resolve because no VM runs', async (t) => {
    const networks = [{ cidr: '10.1.0.0/24', gateway: 'first' }];
    const segment = bridge('a.test', { libvirt_network: 'ippool', dedicated_domain: 'a.test', networks });
    useHostFiles(t, {
      [`${bindingOf(segment).dnsmasq}/hosts/vm`]: '10.1.0.2 db.a.test',
      '/sys/class/net/br0/operstate': 'down\n',
    });
    const attempt = async () => ({ isSuccess: true, stdout: 'a.test' });
    const programs = { environment: { PATH: '/nonexistent' }, find: String, attempt };
    const [{ remedy }] = await checkResolver(segment, programs, 'run: setup');
    assert.match(remedy, /^start a VM on that network/);
  });

  it('ippool doctor does not call the names ok if it can test only a guest outside the ranges, which the router may know', async (t) => {
    const cidr = '127.0.0.0/24';
    useHostFiles(t, { [`${FOLDER}/hosts/vm`]: '127.0.0.1 localhost' });
    const levelWith = async (range: string) => {
      const segment = bridge(undefined, { networks: [{ cidr }] });
      const programs = { environment: { PATH: process.env.PATH } };
      return (await checkResolver(segment, programs, 'run: setup', [{ cidr, ranges: [range] }]))[0]?.level;
    };
    assert.equal(await levelWith('127.0.0.1-127.0.0.99'), 'ok');
    assert.equal(await levelWith('127.0.0.100-127.0.0.199'), 'unknown');
  });
});
