// Runs the observer of hv1 for the network `lan` on br0, with a round every second.
// While the file `hurry` exists, its clock skips ten minutes in each round.
import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { Segment } from '../../../../../src/features/hypervisors/agent/segment.ts';
import { Observer } from '../../../../../src/features/hypervisors/agent/wire/observer.ts';
import { Client } from '../../../../../src/client/client.ts';
import { Dnsmasq } from '../../../../../src/features/hypervisors/dnsmasq/dnsmasq.ts';

const { hosts } = new Client({ server: 'http://127.0.0.1:8080' });
const binding = { bridge: 'br0', networks: ['lan', 'six'], dnsmasq: `${process.cwd()}/dnsmasq` };
const segment = new Segment(binding, await Dnsmasq.open(binding.dnsmasq), console);
const { bindings } = await hosts.report('hv1', { bindings: [{ networks: binding.networks }] });
segment.setNetworks(bindings[0]!);
let skipped = 0;
const now = () => Date.now() + skipped;
const observer = new Observer({ hosts, host: 'hv1', segments: [segment], log: console, now });
for (;;) {
  await observer.round();
  console.log('round');
  if (existsSync('hurry')) skipped += 600_000;
  await sleep(1000);
}
