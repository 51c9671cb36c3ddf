// Sweeps the subnet in its argument, and prints the answers and the largest size that the neighbor table had.
import { readFileSync } from 'node:fs';
import { sweepSubnet } from '../../../../../src/features/hypervisors/agent/wire/sweep.ts';
import { parseCidr } from '../../../../../src/base/net/cidr.ts';

let peak = 0;
setInterval(() => (peak = Math.max(peak, readFileSync('/proc/net/arp', 'utf8').split('\n').length - 2)), 100).unref();
const answers = await sweepSubnet(parseCidr(process.argv[2] ?? '')!);
console.log(JSON.stringify({ answers: answers.map(({ ip, mac }) => `${ip} ${mac}`).sort(), peak }));
