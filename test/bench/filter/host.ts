// A host with a real agent, hook, and nft, but without libvirt. suite.ts runs it in network and mount namespaces of its own.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { Nftables } from '../../../src/features/hypervisors/agent/filter/nftables.ts';
import { hookSettings } from '../../../src/features/hypervisors/agent/hooks/hook-settings.ts';
import { serveSocket } from '../../../src/features/hypervisors/agent/hooks/socket.ts';
import { guestXml } from '../../features/hypervisors/agent/filter/lab.ts';
import { LibvirtHost } from '../../features/hypervisors/agent/libvirt/stand-in.ts';
import { macOf } from '../../features/hypervisors/agent/libvirt/xml.ts';
import { startLan } from '../../features/hypervisors/agent/service.ts';
import { cached } from '../../support/programs/cache.ts';
import { quoted } from '../../support/programs/machine.ts';
import type { Result } from './suite.ts';

const HOOK = quoted(fileURLToPath(new URL('../../../config/libvirt/hook.sh', import.meta.url)));
const SOCKET = '/run/agent.sock';
/** The kernel delivers a packet during the call that sends it. Prints microseconds of CPU. */
const SEND = `
import socket, sys, time
link = socket.socket(socket.AF_INET6 if ':' in sys.argv[1] else socket.AF_INET, socket.SOCK_DGRAM)
began = time.process_time()
for _ in range(20000): link.sendto(b'x', (sys.argv[1], 9))
print((time.process_time() - began) * 50)`;

const [ports = 0, rounds = 0] = process.argv.slice(2).map(Number);
const run = async (lines: string) => (await promisify(execFile)('bash', ['-ec', lines])).stdout;
const timeOf = async (line: string) =>
  Number(await run(`a=$EPOCHREALTIME; ${line}; echo $((\${EPOCHREALTIME/[.,]} - \${a/[.,]}))`)) / 1000;
const samples: Result['samples'] = {};
const note = (name: string, value: number) => (samples[name] ??= []).push(value);

assert.deepEqual(networkInterfaces(), {}, 'This needs a network namespace of its own. Run: npm run bench -- filter');
await run('ip link set lo up; mount -t tmpfs none /run');
process.env.TMPDIR = '/run';
// A wrapper script for the unpacked nft would add a shell to each start.
await run(`mount -t overlay none -o lowerdir=/usr:${quoted(cached('nftables'))}/usr /usr`);

// Everything ends with this process and its namespaces.
const context = { after: () => undefined } as never;
const { url, admin, tokenOf } = await startLan(context);
const networks = { '10.8.0.0/16': '10.8.0.1', 'fd00:8::/64': 'fd00:8::1' };
for (const [cidr, gateway] of Object.entries(networks)) {
  await admin.networks.add({ cidr, gateway, strategy: 'lowest', unique_mac: true });
}
const host = new LibvirtHost(context, 'hv1', url, await tokenOf('hv1'));
const { settings } = host.hv;
writeFileSync('/run/off.conf', hookSettings({ ...settings, socket: SOCKET }));
Object.assign(settings.bindings[0]!, { networks: Object.keys(networks), filter: 'enforce' });
writeFileSync('/run/enforce.conf', hookSettings({ ...settings, socket: SOCKET }));
host.hv.openTable = async () => new Nftables();
host.stopLibvirtd();
await host.startAgent();
await serveSocket(SOCKET, { 'POST /libvirt/start': (xml) => host.hook('start', xml), 'GET /': () => '' });

const numbers = Array.from({ length: ports }, (_, index) => index + 1);
for (const number of numbers) await host.hook('prepare', guestXml(number));
await Promise.all(numbers.map((each) => host.hook('start', guestXml(each))));

for (let number = ports + 1; number <= ports + rounds; number++) {
  await host.hook('prepare', guestXml(number));
  writeFileSync('/run/domain.xml', guestXml(number));
  note('bare curl, ms', await timeOf(`curl --silent --noproxy '*' --unix-socket ${SOCKET} http://agent/`));
  for (const mode of ['off', 'enforce']) {
    note(
      `hook start with ${mode}, ms`,
      await timeOf(`IPPOOL_HOOK_SETTINGS=/run/${mode}.conf sh ${HOOK} vm start begin - < /run/domain.xml`),
    );
  }
}
await host.stopAgent();
assert.equal((await run('/usr/sbin/nft list map bridge ippool ports')).match(/goto/g)?.length, ports + rounds);

await run(`for file in /proc/sys/net/bridge/bridge-nf-call-*; do [ ! -e $file ] || echo 0 > $file; done
  ip link add br0 up type bridge`);
for (const number of [1, 2]) {
  await run(`ip netns add vm${number}
    ip link add vnet${number} up master br0 type veth peer name eth0 address ${macOf(number)} netns vm${number}
    ip -n vm${number} link set eth0 up
    ip -n vm${number} address add 10.8.0.${number + 1}/16 dev eth0
    ip -n vm${number} address add fd00:8::${number + 1}/64 dev eth0 nodad`);
}
for (const [family, ip] of Object.entries({ IPv4: '10.8.0.3', IPv6: 'fd00:8::3' })) {
  await run(`ip netns exec vm1 busybox ping -c 3 ${ip}`);
  for (let round = 0; round < rounds; round++) {
    for (const [mode, flags] of Object.entries({ off: '{ flags dormant; }', enforce: '' })) {
      await run(`/usr/sbin/nft 'add table bridge ippool ${flags}'`);
      note(
        `${family} packet with ${mode}, µs`,
        Number(await run(`ip netns exec vm1 python3 -S -c ${quoted(SEND)} ${ip}`)),
      );
    }
  }
}
process.stdout.write(JSON.stringify({ ports, samples }), () => process.exit());
