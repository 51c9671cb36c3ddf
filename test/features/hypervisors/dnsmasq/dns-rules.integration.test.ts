// Runs the commands of config/ippool-dnsmasq@.service on a bridge with public addresses, and asks from other network namespaces.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { Files } from '../../../../src/features/hypervisors/dnsmasq/files.ts';
import { cached } from '../../../support/programs/cache.ts';
import { missingProgram } from '../../../support/programs/tools.ts';
import { Host, missingHost } from './host.ts';
import { NO_DNSMASQ } from './surroundings.ts';

const UNIT = readFileSync(new URL('../../../../config/ippool-dnsmasq@.service', import.meta.url), 'utf8');
const SERVED = ['203.0.113.0/24', '2001:db8:1::/64'];
/** The host's default routes lead to the namespace `lan`, which has all of these addresses. */
const CLIENTS = {
  served: ['203.0.113.9', '2001:db8:1::9'],
  private: ['192.168.7.9', 'fd00:7::9'],
  public: ['198.51.100.9', '2001:db8:2::9'],
};

/** Sends a query from an address over UDP and over TCP, and prints the protocols that got an answer. */
const ASK = `
const [from, to, limit] = process.argv.slice(2);
const query = Buffer.from('000101000001000000000000' + '0477656231' + '00' + '00010001', 'hex');
let left = 2;
const answered = (protocol) => () => { console.log(protocol); if (--left === 0) process.exit(); };
const udp = require('dgram').createSocket(to.includes(':') ? 'udp6' : 'udp4').once('message', answered('udp'));
udp.bind(0, from, () => udp.send(query, 53, to));
require('net').connect({ host: to, port: 53, localAddress: from }).once('data', answered('tcp')).on('error', () => {})
  .write(Buffer.concat([Buffer.from([0, query.length]), query]));
setTimeout(process.exit, Number(limit));`;

describe(
  'dnsmasq on a bridge with public addresses',
  { skip: missingHost() || missingProgram(() => cached('nftables')) },
  () => {
    let host: Host;

    const runUnit = (key: string) => {
      const [, line] = new RegExp(`^${key}=-?(?:/usr/sbin/)?(.*)`, 'm').exec(UNIT) ?? assert.fail(key);
      return host.run(
        line.replaceAll('%S', host.machine.folder).replaceAll('%i', 'br0') +
          (key === 'ExecStart' ? ' --user=root' : ''),
      );
    };
    const answersTo = async (from: string, limitMs: number, namespace = 'lan') => {
      const to = from.includes(':') ? '2001:db8:1::1' : '203.0.113.1';
      const output = await host.run(`ip netns exec ${namespace} node ask.cjs ${from} ${to} ${limitMs}`);
      return output.split('\n').filter(Boolean).sort().join();
    };
    const assertAnswered = async (clients: readonly string[]) => {
      for (const from of clients) assert.equal(await answersTo(from, 30_000), 'tcp,udp', from);
    };
    const assertIgnored = async (clients: readonly string[], namespace?: string) => {
      const answers = await Promise.all(clients.map((from) => answersTo(from, 1500, namespace)));
      assert.deepEqual(answers.filter(Boolean), []);
    };

    before(async () => {
      host = await Host.make(['nft'], ['nftables']);
      writeFileSync(join(host.machine.folder, 'ask.cjs'), ASK);
      const addresses = Object.values(CLIENTS)
        .flat()
        .map((ip) => `ip -n lan address add ${ip} dev eth0 ${ip.includes(':') ? 'nodad' : ''}`);
      await host.run(`ip link add br0 up type bridge
      ip address add 203.0.113.1/24 dev br0; ip address add 2001:db8:1::1/64 dev br0 nodad
      ip netns add lan; ip link add port up master br0 type veth peer name eth0 netns lan; ip -n lan link set eth0 up
      ${addresses.join('\n')}
      ip -n lan route add default dev eth0; ip -n lan -6 route add default dev eth0
      ip route add default via 203.0.113.9; ip route add default via 2001:db8:1::9
      ip netns add wan; ip link add uplink up type veth peer name eth0 netns wan; ip -n wan link set eth0 up
      ip address add 192.0.2.1/24 dev uplink; ip -n wan address add 192.0.2.9/24 dev eth0; ip -n wan route add default via 192.0.2.1`);

      const dir = join(host.machine.folder, 'ippool-dnsmasq/bridge-br0');
      mkdirSync(dir, { recursive: true });
      const files = new Files(dir, { bridge: 'br0' }, NO_DNSMASQ);
      files.replace(
        SERVED.map((cidr) => ({ cidr: parseCidr(cidr)! })),
        [],
      );
      await files.write(
        () => undefined,
        () => [],
      );
      await runUnit('ExecStartPre');
      await runUnit('ExecStart');
    });
    after(() => host?.machine.stop());

    it('dnsmasq answers the served subnets and private ones', () =>
      assertAnswered([...CLIENTS.served, ...CLIENTS.private]));

    it('dnsmasq does not answer other public addresses, whether they reach the bridge directly or through the host', async () => {
      await assertIgnored(CLIENTS.public);
      await assertIgnored(['192.0.2.9'], 'wan');
    });

    it('the rules are in one table, which a saved ruleset can load and a stop removes', async () => {
      await runUnit('ExecReload');
      await host.run('(echo flush ruleset; nft list ruleset) > saved.nft; nft -f saved.nft');
      assert.equal(await host.run('nft list tables'), 'table inet ippool-dns-br0\n');

      await runUnit('ExecStopPost');
      assert.equal(await host.run('nft list tables'), '');
      await assertAnswered(CLIENTS.public);
    });
  },
);
