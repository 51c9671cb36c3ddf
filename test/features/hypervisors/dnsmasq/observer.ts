// Runs in a guest's network namespace, and prints everything that DHCP and DNS tell some guests, as JSON.
import { createSocket } from 'node:dgram';
import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { ipv4Message } from '../../../../src/features/hypervisors/dnsmasq/leases.ts';

export interface Guest {
  readonly mac: string;
  readonly ip: string;
  /** The address of dnsmasq in the guest's subnet. */
  readonly server: string;
  /** The names to look up. */
  readonly names: readonly string[];
}

const DISCOVER = 1;
const REQUEST = 3;
const INFORM = 8;
const option = (code: number, bytes: readonly number[]) => [code, bytes.length, ...bytes];
const bytesOf = (text: string) => [...Buffer.from(text, 'latin1')];
const octetsOf = (ip: string) => ip.split('.').map(Number);
const WANTED = option(55, [1, 3, 6, 12, 15, 28, 81, 119, 121]);
/** The ways in which a client proposes its name; RFC 2132, section 3.14, and RFC 4702. */
const PROPOSALS = {
  'no name': [],
  'option 12': option(12, bytesOf('own')),
  'option 81 as text': option(81, [1, 0, 0, ...bytesOf('own.example')]),
  'option 81 as labels': option(81, [5, 0, 0, ...bytesOf('\x03own\x07example\0')]),
};

const socket = createSocket('udp4').bind(68);
await once(socket, 'listening');
socket.setBroadcast(true);

/** Returns the offered address and all options of the reply, with each byte as a character. */
async function exchange(type: number, { mac, ip, server }: Guest, proposal: readonly number[]): Promise<string> {
  const choice = type === REQUEST ? [...option(50, octetsOf(ip)), ...option(54, octetsOf(server))] : [];
  const message = ipv4Message(type, mac, [...choice, ...WANTED, ...proposal]);
  message.writeUInt16BE(0x8000, 10); // asks for a broadcast reply, because the interface has another MAC
  if (type === INFORM) message.set(octetsOf(ip), 12);
  socket.send(message, 67, '255.255.255.255');
  const [reply] = (await once(socket, 'message', { signal: AbortSignal.timeout(60_000) })) as [Buffer];
  return `${reply.subarray(16, 20).join('.')} ${reply.toString('latin1', 240).replace(/\0+$/, '')}`;
}

async function lookUp({ server }: Guest, name: string, type: 'A' | 'AAAA' | 'PTR'): Promise<string> {
  const resolver = new Resolver({ timeout: 30_000, tries: 1 });
  resolver.setServers([server]);
  const answers = (await resolver.resolve(name, type).catch(() => [])) as string[];
  // dnsmasq 2.85 repeats the records of a name with several addresses after it has read their file again.
  return [...new Set(answers)].sort().join();
}

const seen: Record<string, string> = {};
for (const guest of JSON.parse(process.argv[2] ?? '') as Guest[]) {
  const { ip, names } = guest;
  seen[`PTR ${ip}`] = await lookUp(guest, `${octetsOf(ip).reverse().join('.')}.in-addr.arpa`, 'PTR');
  for (const name of names) {
    for (const type of ['A', 'AAAA'] as const) seen[`${type} ${name}`] = await lookUp(guest, name, type);
  }
  for (const [how, proposal] of Object.entries(PROPOSALS)) {
    for (const [kind, type] of Object.entries({ DISCOVER, REQUEST, INFORM })) {
      seen[`${kind} ${ip} with ${how}`] = await exchange(type, guest, proposal);
    }
  }
}
socket.close();
console.log(JSON.stringify(seen));
