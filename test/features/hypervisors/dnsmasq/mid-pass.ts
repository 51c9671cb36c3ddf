// Runs on the host of mid-pass.integration.test.ts. It changes that host during a sync, and prints what `Dnsmasq` reports.
import { execSync } from 'node:child_process';
import { subscribe } from 'node:diagnostics_channel';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { Dnsmasq } from '../../../../src/features/hypervisors/dnsmasq/dnsmasq.ts';

const DIR = '/var/lib/dnsmasq';
const [beforePass, beforeEachQuery] = process.argv.slice(2);
const dnsmasq = await Dnsmasq.open(DIR);
dnsmasq.files.replace([{ cidr: parseCidr('10.88.0.0/24') }, { cidr: parseCidr('fd88::/64') }], []);
await dnsmasq.sync();
execSync(`dnsmasq --conf-file=${DIR}/ippool.conf --interface=eth0 --bind-dynamic`);
await dnsmasq.sync();

const unreached = [...dnsmasq.listeners.unreached];
execSync(beforePass);
subscribe('udp.socket', () => {
  execSync(beforeEachQuery);
  unreached.push(...dnsmasq.listeners.unreached);
});
const problem = await dnsmasq.sync();
const texts = [...new Set([...unreached, ...dnsmasq.listeners.unreached])].map((cidr) =>
  dnsmasq.listeners.whyUnreached(cidr),
);
process.stdout.write(JSON.stringify({ problem, unreached: texts }));
await dnsmasq.close();
