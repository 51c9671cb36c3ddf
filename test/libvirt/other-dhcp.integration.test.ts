// What setup and doctor say about the DHCP server of a router. Each test continues from the one before.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Hypervisor, missingHypervisor } from '../support/programs/hypervisor.ts';
import { Lan } from '../support/programs/lan.ts';
import { brokenLinks } from './checks.ts';

const SETUP = 'setup libvirt --bridge br0 --gateway 10.1.0.1';
const LONG_DOMAIN = ['a', 'b', 'c', 'd'].map((letter) => letter.repeat(55)).join('.');

describe('a bridge with another DHCP server', { skip: missingHypervisor() }, () => {
  let host: Hypervisor;
  let lan: Lan;
  before(async () => {
    host = await Hypervisor.make();
    await host.run('ip link add br0 up address 02:00:00:00:01:00 type bridge; ip address add 10.1.0.11/24 dev br0');
    lan = await Lan.attach(host, { prefix: '10.1.0' });
    await lan.stopDhcp();
    await lan.startDhcp(`--dhcp-option=option:domain-search,lan,${LONG_DOMAIN}`);
  });
  after(() => host.stop());

  /** Runs a command that must succeed, and returns all its output as one line. */
  const ippool = async (words: string) => (await host.run(`ippool ${words} 2>&1`)).replaceAll(/\s+/g, ' ');
  const diagnoses = async () =>
    JSON.parse((await host.machine.run('ippool doctor --json')).stdout)
      .findings.filter(({ about }) => about === 'Other DHCP')
      .map(({ level, what, remedy = '' }) => `${level}: ${what} → ${remedy}`)
      .join('\n');

  it('setup libvirt --keep-dhcp refuses before its first step if the other DHCP server offers an address inside the range', async () => {
    for (const flag of ['--dry-run', '']) {
      const line = `ippool ${SETUP} --range 10.1.0.20-10.1.0.199 --keep-dhcp ${flag}`;
      const { code, stdout, stderr } = await host.machine.run(line);
      assert.deepEqual([code, stdout], [1, '']);
      assert.match(
        stderr.replaceAll(/\s+/g, ' '),
        /10\.1\.0\.1 offers 10\.1\.0\.\d\d, which is inside .* another --range/,
      );
    }
  });

  it('setup warns of another DHCP server on the bridge, and advises using --keep-dhcp or switching that server off', async () => {
    const output = await ippool(`${SETUP} --range 10.1.0.100-10.1.0.199`);
    assert.match(output, /Warning: The DHCP server 10\.1\.0\.1 also answers on br0.* --keep-dhcp.* switch it off/);
    assert.match(output, /must lie outside the pool of any other DHCP server/);
    assert.doesNotMatch(output, /inside ippool's range/);
  });

  it("the new network has the router's search domains, except one that would crowd the gateway out of a DHCP reply", async () => {
    assert.deepEqual(JSON.parse(await host.run('ippool network show br0 --json')).search_domains, ['lan']);
  });

  it('ippool doctor reports another DHCP server on the bridge and advises what to do, but does not count it as a failure', async () => {
    assert.match(await diagnoses(), /^unknown: the DHCP server 10\.1\.0\.1 also answers .* → .* --keep-dhcp.* off$/);
    assert.deepEqual(await brokenLinks(host), []);
  });

  it('after setup libvirt --keep-dhcp, neither setup nor doctor warns about another DHCP server on the bridge', async () => {
    const output = await ippool('setup libvirt --bridge br0 --keep-dhcp');
    assert.match(output, /The DHCP server 10\.1\.0\.1 keeps serving/);
    assert.doesNotMatch(output, /Warning/);
    assert.match(await diagnoses(), /^ok: br0: the DHCP server 10\.1\.0\.1 serves the other devices → $/);
  });

  it("doctor warns if ippool's range is extended into another DHCP server's pool, unless the overlap is reserved", async () => {
    await ippool('network update br0 --range 10.1.0.20-10.1.0.199');
    assert.match(await diagnoses(), /^warning: .* inside ippool's range 10\.1\.0\.20-10\.1\.0\.199/m);
    await ippool('reservation add 10.1.0.20-10.1.0.99 --network br0');
    assert.doesNotMatch(await diagnoses(), /warning/);
  });

  it('probing for another DHCP server takes no lease from that server', async () => {
    assert.deepEqual(Object.values(await lan.leases()), [lan.laptopIp]);
  });

  it('"ippool doctor" reports that no other DHCP server answers on the bridge once the router\'s DHCP server is switched off', async () => {
    await lan.stopDhcp();
    assert.match(await diagnoses(), /^ok: br0: no other server has answered/);
  });
});
