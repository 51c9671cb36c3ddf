/*
 * Sends the packets of a guest through a copy of this host's firewall. The kernel thus evaluates the rules, whichever program wrote
 * them, and no packet reaches a real bridge, where it would need the address of a real guest. Each box is a network namespace:
 *
 *     [guest] ─────┐
 *                  ├─ bridge [copy of the host] uplink ─── [outside]
 *     [neighbor] ──┘
 */
import { waitWhile } from '../../../base/timing/retry.ts';
import { readTextIfExists } from '../../setup/files.ts';
import type { Programs } from '../../setup/programs.ts';
import { Namespace } from '../namespace.ts';
import type { Dump } from './rules.ts';

/** The host's end of the uplink, from a range for documentation (RFC 5737). */
const UPLINK_IP = '203.0.113.1';
/** The far end of the uplink. */
const OUTSIDE_IP = '203.0.113.2';
/** Except for DHCP, all packets go to the port of DNS, which a firewall is most likely to leave open for guests. */
const PORT = 53;
const DHCP_SERVER_PORT = 67;
const DHCP_CLIENT_PORT = 68;
const NO_NETWORK = 'the test network does not work even without the rules';
/** The maximum number of times that a test packet is sent before the rules are loaded, while the new links come up. */
const FIRST_ATTEMPTS = 100;
/** The maximum number of times that a test packet is sent once the rules are loaded. */
const ATTEMPTS = 5;
const ANSWER_MS = 150;
const POLL_MS = 5;
const FORWARDING = '/proc/sys/net/ipv4/ip_forward';
const BRIDGE_NETFILTER = '/proc/sys/net/bridge/bridge-nf-call-iptables';

/** The names and addresses that rules may refer to. */
export interface TrialLayout {
  readonly bridge: string;
  readonly prefixLength: number;
  readonly hostIp: string;
  readonly guestIp: string;
  /** The address of a second guest. Undefined if the subnet has room for only one guest. */
  readonly neighborIp: string | undefined;
  /** The interface through which NAT traffic leaves the host. Undefined if the guests use another router. */
  readonly uplink: string | undefined;
}

/** For each target whose answer has reached the guest, the source address that the target saw in the guest's packet. */
export type TrialAnswers = Partial<Record<'host' | 'neighbor' | 'outside', string>>;

export function isForwarding(): boolean {
  return isOn(FORWARDING);
}

/** Builds the simulated network, loads the rules into it, and returns the answers. @throws Error if the network cannot be built */
export async function tryRules(layout: TrialLayout, rules: readonly Dump[], programs: Programs): Promise<TrialAnswers> {
  const { bridge, prefixLength, hostIp, guestIp, neighborIp, uplink } = layout;
  const opened: Namespace[] = [];
  const open = async (port: number) => {
    const namespace = await Namespace.open(port, programs);
    opened.push(namespace);
    if (port === PORT) answerIn(namespace);
    return namespace;
  };

  try {
    const host = await open(PORT);
    const guest = await open(0);
    const plug = async (other: Namespace, link: string, address: string, router: string) => {
      await host.configure(`link add ${link} up type veth peer name eth0 netns ${other.pid}`);
      await other.configure('link set eth0 up', `address add ${address} dev eth0`, `route add default via ${router}`);
    };

    await host.configure(
      `link add name ${bridge} up type bridge`,
      `address add ${hostIp}/${prefixLength} dev ${bridge}`,
    );
    await plug(guest, `name vnet-guest master ${bridge}`, `${guestIp}/${prefixLength}`, hostIp);

    const targets: [keyof TrialAnswers, string][] = [['host', hostIp]];
    if (neighborIp !== undefined) {
      await plug(await open(PORT), `name vnet-neighbor master ${bridge}`, `${neighborIp}/${prefixLength}`, hostIp);
      targets.push(['neighbor', neighborIp]);
    }
    if (uplink !== undefined) {
      await plug(await open(PORT), `name ${uplink}`, `${OUTSIDE_IP}/30`, UPLINK_IP);
      await host.configure(`address add ${UPLINK_IP}/30 dev ${uplink}`);
      await host.run(['tee', FORWARDING], '1');
      targets.push(['outside', OUTSIDE_IP]);
    }

    if (Object.keys(await ask(guest, targets, 'before', FIRST_ATTEMPTS)).length < targets.length) {
      throw new Error(NO_NETWORK);
    }

    if (readTextIfExists(BRIDGE_NETFILTER) !== undefined) {
      await host.run(['tee', BRIDGE_NETFILTER], isFiltered(bridge) ? '1' : '0');
    }
    for (const { command, text } of rules) await host.run(command, text);
    return await ask(guest, targets, 'after', ATTEMPTS);
  } finally {
    for (const namespace of opened) namespace.close();
  }
}

/** Whether a guest's broadcast for a DHCP server reaches the copy of the host. @throws Error if the network cannot be built */
export async function tryDhcp(bridge: string, rules: readonly Dump[], programs: Programs): Promise<boolean> {
  const host = await Namespace.open(DHCP_SERVER_PORT, programs);
  let guest: Namespace | undefined;
  try {
    const { socket, pid } = (guest = await Namespace.open(DHCP_CLIENT_PORT, programs));
    await host.configure(
      `link add name ${bridge} up type bridge`,
      `address add ${UPLINK_IP}/30 dev ${bridge}`,
      `link add name vnet-guest master ${bridge} up type veth peer name eth0 netns ${pid}`,
    );
    await guest.configure('link set eth0 up', 'route add default dev eth0');
    socket.setBroadcast(true);
    const received = new Set<string>();
    host.socket.on('message', (message) => received.add(message.toString()));
    const arrives = async (round: string, attempts: number) => {
      for (let attempt = 0; attempt < attempts && !received.has(round); attempt++) {
        socket.send(round, DHCP_SERVER_PORT, '255.255.255.255', () => undefined);
        await waitWhile(() => !received.has(round), ANSWER_MS, POLL_MS);
      }
      return received.has(round);
    };
    if (!(await arrives('before', FIRST_ATTEMPTS))) throw new Error(NO_NETWORK);
    for (const { command, text } of rules) await host.run(command, text);
    return await arrives('after', ATTEMPTS);
  } finally {
    guest?.close();
    host.close();
  }
}

/** Echoes each packet with its sender's address appended. Send errors are ignored, because they occur when a rule drops the answer. */
function answerIn({ socket }: Namespace): void {
  socket.on('message', (message, { address, port }) =>
    socket.send(`${message.toString()} ${address}`, port, address, () => undefined),
  );
}

/** @param round a tag in each packet, which distinguishes the answers from late answers to an earlier call */
async function ask(
  { socket }: Namespace,
  targets: readonly (readonly [keyof TrialAnswers, string])[],
  round: string,
  attempts: number,
): Promise<TrialAnswers> {
  const answers: TrialAnswers = {};
  socket.on('message', (message) => {
    const [sentIn, name, source = ''] = message.toString().split(' ');
    if (sentIn === round) answers[name as keyof TrialAnswers] = source;
  });
  const silent = () => targets.filter(([name]) => answers[name] === undefined);
  for (let attempt = 0; attempt < attempts && silent().length > 0; attempt++) {
    for (const [name, ip] of silent()) socket.send(`${round} ${name}`, PORT, ip, () => undefined);
    await waitWhile(() => silent().length > 0, ANSWER_MS, POLL_MS);
  }
  return answers;
}

/** Whether traffic between the ports of a bridge goes through the IP firewall. On an Open vSwitch bridge, it never does. */
function isFiltered(bridge: string): boolean {
  const own = `/sys/class/net/${bridge}/bridge/nf_call_iptables`;
  return readTextIfExists(own) !== undefined && (isOn(own) || isOn(BRIDGE_NETFILTER));
}

function isOn(path: string): boolean {
  return readTextIfExists(path)?.trim() === '1';
}
