// Asks dnsmasq for a DHCP offer through a bridge, as a guest would.
import type { Binding } from '../../features/hypervisors/agent/settings.ts';
import { discover } from '../../features/hypervisors/dnsmasq/discover.ts';
import type { Programs } from '../setup/programs.ts';
import { findJack, withBridgePort } from './bridge-port.ts';
import { type Diagnosis, ok, problem, unknown } from './diagnosis.ts';
import { guestAccessAdvice } from './firewall/advice.ts';
import { readRulesText } from './firewall/rules.ts';
import { servedLines } from './served-lines.ts';

export const DHCP = 'DHCP';

/** The address that a VM was offered, if any, beside its own; or the reason why no request could be sent. */
type OfferAnswer =
  { readonly mac: string; readonly ip: string; readonly offered: string | undefined } | { readonly obstacle: string };

/** Requests a DHCP offer with the MAC of one of the VMs on a bridge. This adds a temporary port to the bridge. */
export async function requestOffer(bridge: string, dnsmasq: string, programs: Programs): Promise<OfferAnswer> {
  const [, mac, ip = ''] = /^([\da-f:]+),id:\*,([\d.]+)/m.exec(servedLines(dnsmasq, 'dhcp').join('\n')) ?? [];
  if (mac === undefined) return { obstacle: 'no VM has an IPv4 address to ask for' };
  try {
    const jack = await findJack(bridge, programs);
    if (!jack) return { obstacle: 'asking for an offer needs a Linux bridge without a long STP delay' };
    return { mac, ip, offered: await withBridgePort(jack, programs, (socket) => discover(socket, mac)) };
  } catch (error) {
    return { obstacle: `cannot ask for an offer: ${(error as Error).message}` };
  }
}

/** Checks that one of the VMs on a bridge is offered its address. @param networks the CIDRs that are served there */
export async function checkOffer(
  { bridge, dnsmasq }: Binding,
  networks: readonly string[],
  programs: Programs,
): Promise<Diagnosis[]> {
  if (bridge === undefined) return [];
  const answer = await requestOffer(bridge, dnsmasq, programs);
  if ('obstacle' in answer) return [unknown(DHCP, `${bridge}: ${answer.obstacle}`)];

  const { mac, ip, offered } = answer;
  if (offered === undefined) {
    const remedy = await guestAccessAdvice(bridge, networks, await readRulesText(programs), programs);
    return [problem(DHCP, `${bridge}: ${mac} gets no offer, although dnsmasq runs`, remedy)];
  }
  const what = `${bridge}: ${mac} is offered ${offered}`;
  if (offered === ip) return [ok(DHCP, what)];
  return [problem(DHCP, `${what} instead of ${ip}`, `stop any other DHCP server that this host runs on ${bridge}`)];
}
