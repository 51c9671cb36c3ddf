// Prints the findings about the bridge br0 of the machine on which it runs. With --port, it prints setup's note about that port instead.
import { parseArgs } from 'node:util';
import { openPortNote } from '../../../src/cli/doctor/firewall/advice.ts';
import { checkFirewall } from '../../../src/cli/doctor/firewall/firewall.ts';
import { Programs } from '../../../src/cli/setup/programs.ts';

const text = { type: 'string' } as const;
// --uplink is the interface behind NAT. --offer says whether a real VM gets an offer; without it, there is no VM.
const { uplink, offer, port } = parseArgs({ options: { uplink: text, offer: text, port: text } }).values;
const programs = new Programs(process.env);

const addresses = { hostIp: '10.20.0.1', guestIp: '10.20.0.2', neighborIp: '10.20.0.3', prefixLength: 24 };
const path = {
  bridge: 'br0',
  networks: ['10.20.0.0/24', 'fd00:20::/64'],
  layout: { ...addresses, bridge: 'br0', uplink },
  usesHostDns: true,
  getsOffer: () => Promise.resolve(offer === undefined ? undefined : offer === 'yes'),
};
console.log(
  port === undefined
    ? JSON.stringify(await checkFirewall(path, programs))
    : await openPortNote(Number(port), 'the other hosts', programs),
);
