// Prints the findings about the bridge br0 of the machine on which it runs. The argument is the interface behind NAT.
import { checkFirewall } from '../../../src/cli/doctor/firewall/firewall.ts';
import { Programs } from '../../../src/cli/setup/programs.ts';

const addresses = { hostIp: '10.20.0.1', guestIp: '10.20.0.2', neighborIp: '10.20.0.3', prefixLength: 24 };
const path = { ...addresses, bridge: 'br0', uplink: process.argv[2], usesHostDns: true };
console.log(JSON.stringify(await checkFirewall(path, new Programs(process.env))));
