import { shellWord } from './shell-quote.ts';
import { DEFAULT_VRF } from './net/vrf.ts';

/** What to do about a problem. The findings of `status`, `doctor`, `why`, `check`, and `verify` all have these fields. */
export interface WithRemedy {
  /** In words. If there is a choice of commands, they are part of this text. */
  readonly remedy?: string | undefined;
  /** The one command that solves the problem or shows more. Words in capitals are placeholders. */
  readonly command?: string | undefined;
}

/** Joins the words and the command, for a view that has one field for both. */
export function remedyText({ remedy, command }: WithRemedy): string | undefined {
  if (remedy === undefined || command === undefined) return remedy ?? command;
  // These commands only explain, so they must not look like the way to do what the words say.
  return /^ippool (?:why|drift show) /.test(command) ? `${remedy}. See: ${command}` : `${remedy}: ${command}`;
}

/**
 * Advises on a script that sends a host name which only resembles that of an agent. Moving its VMs would not help: the script could then
 * neither resume nor release them.
 */
export function scriptHostRemedy(meant = 'HOST'): string {
  return `If that host is ${meant}, set IPPOOL_HYPERVISOR=${shellWord(meant)} for the script that starts its VMs. vm-run.sh then needs --take-over once for each VM with --keep`;
}

/** As {@link scriptHostRemedy}, if the VMs may as well have been entered by hand. The command that moves them follows. */
export function misspelledHostRemedy(meant = 'HOST'): string {
  return `If a script starts the VMs, set IPPOOL_HYPERVISOR=${shellWord(meant)} for it. Otherwise, if that host is ${meant}, move them`;
}

/** Returns the words that name a network in an advised command. */
export function networkWordsOf(network: string, vrf: string = DEFAULT_VRF): string {
  return vrf === DEFAULT_VRF ? shellWord(network) : `${shellWord(network)} --vrf ${shellWord(vrf)}`;
}

/** An allocation whose address is to become the gateway. A text that is not set is empty. */
export interface RouterAllocation {
  readonly ip: string;
  readonly vm_id: string;
  readonly hostname: string;
  readonly description: string;
}

/** The maximum length of a reservation's reason. */
const MAX_REASON = 256;

/** Returns the reason of the reservation that keeps a router's name, because a gateway cannot be allocated. */
export function routerReasonOf({ vm_id, hostname, description }: RouterAllocation): string {
  const reason = [hostname || vm_id, description].filter((text) => text !== '').join(': ') || 'router';
  return reason.slice(0, MAX_REASON).replace(/[\uD800-\uDBFF]$/, '');
}

/**
 * Says how an allocated address becomes the gateway. The reservation comes before the gateway, so that no VM gets the address if the last
 * command fails. It names the router's VM, because only such a reservation may overlap an agent's hold for that VM.
 *
 * @param network its ID, or its CIDR together with `vrf`
 */
export function routerAdviceOf(router: RouterAllocation, network: string, vrf?: string): string {
  const { ip, vm_id } = router;
  const where = networkWordsOf(network, vrf);
  const owner = vm_id === '' ? '' : ` --vm ${shellWord(vm_id)}`;
  const commands = [
    `ippool release ${ip} --network ${where}`,
    `ippool reservation add ${ip} --network ${where}${owner} --reason=${shellWord(routerReasonOf(router))}`,
    `ippool network update ${where} --gateway ${ip}`,
  ];
  return `If ${ip} is the router, keep its name in a reservation and make it the gateway: ${commands.join(' && ')}`;
}

/** The words for a certificate that OpenSSL refuses. The problem follows the certificate's name. */
export const WEAK_CERTIFICATE = {
  problem: 'has a key or a signature that is too weak',
  remedy: 'replace it, using SHA-256 and an EC key or an RSA key of at least 2048 bits',
} as const;
