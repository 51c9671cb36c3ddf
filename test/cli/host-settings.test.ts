import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { parseJoinSecret } from '../../src/api/joining/join-secret.ts';
import type { HostSettings } from '../../src/api/schemas/hosts.ts';
import { startLan } from '../features/hypervisors/agent/service.ts';
import { Hypervisor } from '../features/hypervisors/agent/site.ts';
import { ippool } from './in-process.ts';

const PLAIN: HostSettings = { filter: 'report', keep_dhcp: false };
const STRICT: HostSettings = { filter: 'enforce', keep_dhcp: true };

async function start(t: TestContext, options = {}) {
  const site = await startLan(t, options);
  const { secret } = await site.admin.tokens.create({ name: 'operator', role: 'admin' });
  const run = (words: string) => ippool(words.split(' '), { env: { IPPOOL_SERVER: site.url, IPPOOL_TOKEN: secret } });
  await site.admin.networks.add({ name: 'dmz', cidr: '10.8.0.0/24', unique_mac: true });
  /** @param byNetwork undefined for an agent that reports no settings */
  const report = (host: string, byNetwork: Record<string, HostSettings | undefined>) =>
    site.admin.hosts.report(host, {
      bindings: Object.keys(byNetwork).map((network) => ({ networks: [network] })),
      settings: Object.values(byNetwork).flatMap((each, binding) => (each ? { binding, ...each } : [])),
    });
  return { ...site, run, report, secret };
}

describe('the settings of hosts', () => {
  it("an agent reports its host's settings", async (t) => {
    const { admin, url, secret } = await start(t);
    const settingsOf = async (host: string, change: object = {}) => {
      const hv = new Hypervisor(t, host, url, { token: secret });
      Object.assign(hv.settings, change);
      await (await hv.start()).agent.reporter.report();
      return (await admin.hosts.get(host)).networks.map(({ settings }) => settings);
    };
    const off = { filter: 'off', keep_dhcp: false };
    assert.deepEqual(await settingsOf('hv1'), [off]);
    assert.deepEqual(await settingsOf('pve1', { hypervisor: 'proxmox' }), [{ ...off, all_guests: false }]);
  });

  it("host list shows each hypervisor's setup flags with -o wide, but not in the default or CSV output", async (t) => {
    const { run, report } = await start(t);
    await report('hv1', { lan: STRICT, dmz: PLAIN });
    await report('hv2', { lan: undefined });
    await report('pve1', { lan: { ...PLAIN, all_guests: true } });
    const [head, hv1, hv2, pve1] = (await run('host list -o wide')).stdout.split('\n');
    assert.match(head, / Settings$/);
    assert.match(hv1, /10\.9\.0\.0\/29: --keep-dhcp --filter enforce/);
    assert.match(hv1, /10\.8\.0\.0\/24: --filter report/);
    assert.match(hv2, / -$/);
    assert.match(pve1, / {2}--all-guests --filter report$/);
    for (const words of ['host list', 'host list -o csv']) assert.doesNotMatch((await run(words)).stdout, /filter/);
  });

  it('ippool status mentions hypervisors that serve one network with different settings, but does not count that as a problem', async (t) => {
    const { admin, run, report } = await start(t);
    await report('hv1', { lan: PLAIN, dmz: STRICT });
    await report('pve1', { lan: { ...PLAIN, all_guests: true } });
    await report('old', { lan: undefined });
    await report('gone', { lan: STRICT });
    await admin.hosts.declareDead('gone', { force: true });
    assert.doesNotMatch((await run('status')).stdout, /differ/);

    await report('pve2', { lan: { ...PLAIN, filter: 'off', all_guests: false } });
    const { stdout, code } = await run('status');
    assert.match(stdout, /Hosts differ: 10\.9\.0\.0\/29: --filter report on hv1, pve1; --filter off on pve2\n/);
    assert.match(stdout, /Hosts differ: 10\.9\.0\.0\/29: --all-guests on pve1; --no-all-guests on pve2\n/);
    assert.match(stdout, /Nothing needs attention/);
    assert.equal(code, 0);
    const { host_differences } = JSON.parse((await run('status --json')).stdout);
    assert.deepEqual(
      host_differences.map(({ setting }) => setting),
      ['filter', 'all_guests'],
    );
  });

  it("a new hypervisor's join token can read other hosts' settings only for its own networks, and not from hosts that were declared dead", async (t) => {
    const { admin, clientWith, report } = await start(t);
    for (const host of ['hv1', 'hv2', 'gone']) await report(host, { lan: STRICT, dmz: PLAIN });
    await admin.hosts.declareDead('gone', { force: true });
    const { secret, networks } = await admin.hosts.add('hv2', { networks: ['lan'], urls: ['https://ippool.test'] });
    const { hosts } = clientWith(parseJoinSecret(secret).token);
    assert.deepEqual((await hosts.othersOf('hv2')).hosts, [
      { host: 'hv1', network_id: networks[0].id, settings: STRICT },
    ]);
    await assert.rejects(hosts.othersOf('hv1'), { code: 'forbidden' });
  });
});
