// Usage: turnover.ts CIDR WAVES VMS. Runs on the guests' side of a hypervisor's bridge. It starts a server, an agent, and dnsmasq on the
// other side, creates and deletes VMs, and prints a HostReading as a line of JSON after each period. Period N begins when the file
// period-N exists.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { Client } from '../../../src/client/client.ts';
import { nodeFetch } from '../../../src/client/node-fetch.ts';
import { defaultPidFile } from '../../../src/features/hypervisors/dnsmasq/process.ts';
import { interfaceXml, macOf, uuidOf } from '../../features/hypervisors/agent/libvirt/xml.ts';
import { eventually, until } from '../../support/until.ts';
import { DhcpClient } from '../boot/dhcp-client.ts';
import { residentMiB } from '../machine.ts';
import { PERIODS, type Reading } from './levels.ts';
import { diskUseOf, Probed } from './probed.ts';

export interface HostReading {
  readonly agent: Reading;
  readonly server: Reading;
}

const HOST_NETWORK = '--net=/proc/1/ns/net';
const SERVER_SOCKET = '/run/server.sock';
const AGENT_SOCKET = '/run/agent.sock';
/** Holds the files of the agent and of dnsmasq. */
const FOLDER = '/var/lib/soak';
const DNSMASQ = `${FOLDER}/dnsmasq`;

const run = promisify(execFile);
const [cidr = '', ...sizes] = process.argv.slice(2);
const [waves = 0, vms = 0] = sizes.map(Number);

const server = new Probed(['serve', '--network', cidr, '--socket', SERVER_SOCKET, '--data', '/var/lib/data']);
await server.logged(/^ready on/m);
const admin = new Client({ server: 'http://localhost', fetch: nodeFetch(SERVER_SOCKET) });
// These VMs are too few to reach the limit of sticky addresses, which the soak of the server does. So time must limit them here.
await admin.networks.update('default', { unique_mac: true, domain: 'vm.test', sticky_seconds: 60 });
const agent = await startAgent();
const dnsmasq = await startDnsmasq();
const { available_ips: capacity } = await admin.networks.stats('default');
const dhcp = await DhcpClient.open();

for (let wave = 1; wave <= PERIODS * waves; wave++) {
  await until(() => existsSync(`period-${Math.ceil(wave / waves)}`), { limitMs: Infinity });
  const numbers = Array.from({ length: vms }, (_, index) => wave * vms + index);
  await server.timed(vms, () => agent.timed(vms, () => runWave(numbers)));
  if (wave % waves !== 0) continue;
  const reading: HostReading = {
    agent: { ...(await agent.read()), ...diskUseOf(FOLDER), dnsmasq: residentMiB(dnsmasq) },
    server: await server.read(),
  };
  process.stdout.write(`${JSON.stringify(reading)}\n`);
}
dhcp.close();
await Promise.all([agent.stop(), server.stop()]);

async function startAgent(): Promise<Probed> {
  const bindings = [{ bridge: 'br0', networks: ['default'], dnsmasq: DNSMASQ }];
  const settings = { server: `unix:${SERVER_SOCKET}`, socket: AGENT_SOCKET, state_dir: `${FOLDER}/state`, bindings };
  mkdirSync(FOLDER);
  writeFileSync('/run/agent.json', JSON.stringify(settings));
  const started = new Probed(['agent', '--config', '/run/agent.json'], ['nsenter', HOST_NETWORK]);
  await started.logged(/is ready$/m);
  return started;
}

/** @returns its process ID */
async function startDnsmasq(): Promise<number> {
  const file = `${DNSMASQ}/ippool.conf`;
  await eventually(() => assert.match(readFileSync(file, 'utf8'), /dhcp-range/));
  const flags = [`--conf-file=${file}`, '--interface=br0', '--except-interface=lo', '--bind-dynamic'];
  await run('nsenter', [HOST_NETWORK, 'dnsmasq', ...flags]);
  return Number(readFileSync(defaultPidFile(DNSMASQ), 'utf8'));
}

/** Starts VMs, takes their leases, deletes them, and waits until their addresses are free and their records are gone. */
async function runWave(numbers: readonly number[]): Promise<void> {
  const virsh = (commandOf: (number: number) => string): Promise<unknown> =>
    run('virsh', ['--quiet', '--connect', 'qemu:///system', numbers.map(commandOf).join('; ')]);
  for (const number of numbers) writeFileSync(`/run/${number % vms}.xml`, xmlOf(number));
  await virsh((number) => `define /run/${number % vms}.xml; start vm${number}`);
  await Promise.all(numbers.map(boot));
  await Promise.all(numbers.map((number) => hook('release', number)));
  await virsh((number) => `destroy vm${number}; undefine vm${number}`);
  await eventually(
    async () => {
      assert.equal((await admin.networks.stats('default')).available_ips, capacity);
      assert.deepEqual(readdirSync(`${FOLDER}/state/vms`), []);
    },
    {
      details: () => agent.log.slice(-20).join('\n'),
    },
  );
}

async function boot(number: number): Promise<void> {
  const variables = await hook('prepare', number);
  assert.equal(await dhcp.lease(macOf(number)), /VM_NIC0_IP='(.*)'/.exec(variables)?.[1] ?? 'an address');
}

/** Makes the request of libvirt's hook, which the test driver does not call. */
async function hook(operation: string, number: number): Promise<string> {
  const request = { method: 'POST', headers: { connection: 'close', 'x-hook-version': '2' }, body: xmlOf(number) };
  const response = await nodeFetch(AGENT_SOCKET)(`http://agent/libvirt/${operation}`, request);
  const text = await response.text();
  assert.ok(response.ok, text);
  return text;
}

function xmlOf(number: number): string {
  return `<domain type='test'><name>vm${number}</name><uuid>${uuidOf(number)}</uuid><memory>1024</memory><os><type>hvm</type></os>
    <devices>${interfaceXml(macOf(number), "bridge='br0'")}</devices></domain>`;
}
