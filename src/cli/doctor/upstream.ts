// Notices that the DNS servers on which the guests depend are gone.
import { createSocket } from 'node:dgram';
import type { Binding } from '../../features/hypervisors/agent/settings.ts';
import { configurationOf, resolverFamiliesOf, upstreamsOf } from '../../features/hypervisors/dnsmasq/configuration.ts';
import { defaultPidFile, findDnsmasq } from '../../features/hypervisors/dnsmasq/process.ts';
import { readOwnAddresses } from '../../base/linux/own-addresses.ts';
import { parseAddress } from '../../base/net/address.ts';
import { contains, enclosingNetwork } from '../../base/net/cidr.ts';
import { networkWordsOf } from '../../base/remedy.ts';
import { waitWhile } from '../../base/timing/retry.ts';
import { isLoopback } from '../../config/setting-parsers.ts';
import { type Diagnosis, warning } from './diagnosis.ts';
import { servedLines } from './served-lines.ts';

const ABOUT = 'Resolver';
const TRIES = 3;
const ANSWER_MS = 1500;
const POLL_MS = 10;
/**
 * `version.bind CH TXT`, `localhost A`, and `. NS`; RFC 1035, section 4.1. Some servers drop the first, and a forwarder without the
 * internet never answers the last.
 */
const QUERIES: readonly Buffer[] = [
  '\x07version\x04bind\0\0\x10\0\x03',
  '\x09localhost\0\0\x01\0\x01',
  '\0\0\x02\0\x01',
].map((question, id) => Buffer.from(`\0${String.fromCharCode(id)}\x01\0\0\x01\0\0\0\0\0\0${question}`, 'latin1'));

/** Checks the servers that DHCP names to the guests, or else those to which their dnsmasq forwards. */
export async function checkUpstreams(binding: Binding): Promise<Diagnosis[]> {
  const { dnsmasq, pid_file = defaultPidFile(dnsmasq), libvirt_network, bridge, networks = [], vrf } = binding;
  const pid = findDnsmasq(pid_file);
  if (pid === undefined) return [];
  const name = libvirt_network ?? bridge ?? dnsmasq;
  const own = readOwnAddresses();
  const isOwn = (ip: string) => own.some((each) => each.ip === ip);

  // A more distant server is also silent at a site without the internet.
  const isNear = (server: string) => {
    const [ip = ''] = server.split('#');
    if (isLoopback(ip)) return true;
    const address = parseAddress(ip);
    const subnets = own.flatMap((each) => enclosingNetwork(`${each.ip}/${each.prefixLength}`) ?? []);
    return address !== undefined && subnets.some((cidr) => contains(cidr, address));
  };
  const areGone = async (ips: readonly string[]) => ips.some(isNear) && !(await isAnyAlive(ips));

  const options = servedLines(dnsmasq, 'options');
  const listed = options.flatMap((line) => /option6?:dns-server,(.+)/.exec(line)?.[1]?.match(/[^,[\]]+/g) ?? []);
  // By default, the list has this dnsmasq, as the address zero, and then those of the other hosts, which only forward too.
  const named = listed.some((ip) => parseAddress(ip)?.value === 0n) ? [] : listed;
  if (named.length > 0 && !named.some(isOwn)) {
    const servers = [...new Set(named)];
    const what = `${name}: guests get the DNS server ${servers.join(' or ')}, which does not answer`;
    const [network = 'NETWORK'] = networks.length === 1 ? networks : [];
    const remedy = `if only this host cannot reach it, as with macvlan, use status --check --ignore resolver. Otherwise, start it, or run this where you are logged in: ippool network update ${networkWordsOf(network, vrf)} --dns-servers ADDRESS`;
    return (await areGone(servers)) ? [warning(ABOUT, what, remedy)] : [];
  }

  const configuration = configurationOf(pid);
  // A network without a gateway has this option without a value.
  const routers = options.filter((line) => line.includes('option:router'));
  const isIsolated = routers.length > 0 && routers.every((line) => line.endsWith('option:router'));
  if (isIsolated || resolverFamiliesOf(configuration).length > 0) return [];

  const upstreams = [...upstreamsOf(configuration), ...named].filter((ip) => !isOwn(ip));
  const what = `${name}: guests resolve no outside names, because dnsmasq forwards to ${upstreams.join(' or ')}, which does not answer`;
  const remedy = "start that server, or replace it in this host's DNS settings (/etc/resolv.conf)";
  return (await areGone(upstreams)) ? [warning(ABOUT, what, remedy)] : [];
}

/** Any answer counts, even a refusal. @param servers as dnsmasq writes them: `ADDRESS[#PORT]` */
async function isAnyAlive(servers: readonly string[]): Promise<boolean> {
  let hasAnswer = false;
  const targets = servers.map((server) => {
    const [ip = '', port = '53'] = server.split('#');
    const socket = createSocket(ip.includes(':') ? 'udp6' : 'udp4');
    socket.on('message', () => (hasAnswer = true)).on('error', () => undefined);
    return { socket, ip, port: Number(port) };
  });
  const isSilent = () => !hasAnswer;
  try {
    for (let attempt = 0; attempt < TRIES && isSilent(); attempt++) {
      for (const { socket, ip, port } of targets) for (const query of QUERIES) socket.send(query, port, ip);
      await waitWhile(isSilent, ANSWER_MS, POLL_MS);
    }
    return hasAnswer;
  } finally {
    for (const { socket } of targets) socket.close();
  }
}
