import { describeObstacle } from '../../base/obstacle-kinds.ts';
import type { ApiError } from '../../client/errors.ts';
import type { ErrorCode } from '../../base/errors.ts';
import { inflect, plural } from '../../base/plural.ts';
import { describeSetAside, setAsideOf } from '../../base/set-aside.ts';
import { shellWord } from '../../base/shell-quote.ts';
import type { Command } from '../command.ts';

// Some error messages of the service recommend routes and JSON fields, which are of no use at a shell. For those errors, the command line
// writes its own message from the code and the details. It never looks at the service's text, which may change.

type Details = ApiError['details'];
/** Writes the message for one error code. Returns undefined if it has no advice for these details, so the service's text is used. */
type Writer = (details: Details, command: string, hasFlag: (name: string) => boolean) => string | undefined;

const WRITERS: Readonly<Partial<Record<ErrorCode, Writer>>> = {
  unauthorized: ({ reason }) => {
    if (reason === 'missing') return 'The service requires a token: set IPPOOL_TOKEN, or save one with ippool login';
    if (reason === 'invalid') {
      return 'The token is unknown, expired, or revoked: check IPPOOL_TOKEN or --token, or save a new one with ippool login';
    }
    return undefined;
  },
  forbidden: ({ role }, command) =>
    typeof role === 'string'
      ? `This token (role ${role}) may not run ippool ${command}: set another one with ippool login, IPPOOL_TOKEN, or --token`
      : undefined,
  route_not_found: (_, command) =>
    command.startsWith('cluster ')
      ? 'The service is not part of a cluster: use ippool status, or point --server at a cluster node'
      : `The server does not support ippool ${command}: check the URL in --server or IPPOOL_SERVER, or upgrade the server`,
  invalid_request: ({ special_use, outside_gateway, reason }, command, hasFlag) => {
    if (reason === 'tls_required' && command !== 'login') {
      return 'This port uses TLS: write https:// in --server or IPPOOL_SERVER, or save the address with ippool login';
    }
    if (typeof outside_gateway === 'string' && hasFlag('gateway-on-link')) {
      return `The gateway ${outside_gateway} is outside the network: choose one inside, such as with --gateway first, or add --gateway-on-link if guests reach it directly`;
    }
    if (typeof special_use !== 'string') return undefined;
    return `The CIDR overlaps a special-use range (${special_use}) that no VM can use: choose another${hasFlag('special') ? ', or add --special' : ''}`;
  },
  network_not_found: ({ network, vrf, kind, field, in_other_vrf }, _, hasFlag) => {
    if (typeof network !== 'string' || field !== undefined) return undefined;
    if (kind === 'container') {
      return `${network} is a container: choose one of its networks from ippool network tree ${network}`;
    }
    const where = typeof vrf === 'string' ? ` in VRF ${vrf}` : '';
    const vrfFlag = typeof vrf === 'string' ? ` --vrf ${shellWord(vrf)}` : '';
    const nameFlag = in_other_vrf === true ? '' : ' --name default';
    const remedy =
      network === 'default' && hasFlag('network')
        ? `choose one with --network, or add one with ippool network add CIDR --gateway first${nameFlag}${vrfFlag}`
        : 'see ippool network list';
    return `No network${where} has the ID, name, or CIDR ${network}: ${remedy}`;
  },
  ambiguous_vrf: ({ candidates, field, vm_id }, command, hasFlag) => {
    if (command === 'release' && (field === 'vm_id' || field === 'host') && typeof vm_id === 'string') {
      const reason =
        field === 'host'
          ? `another VM with the ID ${vm_id} has just been released, and this may be a retry`
          : `${vm_id} may be several VMs, of different hosts or tenants`;
      return `Nothing was released, because ${reason}: see ippool list --vm ${shellWord(vm_id)}, and release the right one by address`;
    }
    if (!Array.isArray(candidates)) return undefined;
    const vrfs = new Set(candidates.map(({ vrf }: { readonly vrf: string }) => vrf));
    const remedy = hasFlag('vrf')
      ? "choose one with --vrf, or use the network's ID"
      : "use the network's ID from ippool network list";
    return `There are matches in several VRFs (${[...vrfs].join(', ')}): ${remedy}`;
  },
  network_overlap: ({ container, network, cidr }) => {
    if (typeof container !== 'string') return undefined;
    const problem = typeof network === 'string' ? `overlaps ${network} (${String(cidr)})` : 'is not free';
    return `The block ${problem}: choose one from ippool network blocks ${container} --status free`;
  },
  network_in_use: ({ network, count }, command) =>
    command === 'network delete' && typeof network === 'string' && typeof count === 'number'
      ? `Network ${network} has ${plural(count, 'allocation')}: release ${inflect(count, 'it', 'them')}, or run ippool network update ${network} --drain and then delete it with --force`
      : undefined,
  network_draining: ({ network, status }) =>
    typeof network === 'string' && typeof status === 'string'
      ? `Network ${network} is ${status}, so nothing new is allocated from it: use another, or run ippool network update ${network} --status active`
      : undefined,
  address_taken: ({ ip, vm_id }, command) =>
    command === 'allocation claim' && typeof ip === 'string' && typeof vm_id === 'string'
      ? `${ip} belongs to ${vm_id}: add --force to take it from that VM`
      : undefined,
  address_reserved: (details, command, hasFlag) => {
    const { obstacle: kind, ip, hosts, guest } = details;
    if (kind === 'running_guest' && typeof ip === 'string' && typeof guest === 'string') {
      const reason = describeObstacle({ kind, guest, host: (hosts as string[] | undefined)?.[0] });
      const force = command === 'allocate' ? 'add --force' : 'use ippool allocate with --vm, --ip, and --force';
      return `${ip} is ${reason}. Choose another address. If that guest no longer uses it, ${force}`;
    }

    const setAside = setAsideOf(details);
    const remedy = hasFlag('set-aside')
      ? 'add --set-aside'
      : 'use ippool allocate with --ip and --set-aside, and with --vm if it is for a VM';
    return setAside && `${describeSetAside(setAside)}. To record it anyway, ${remedy}`;
  },
  precondition_failed: ({ field }) =>
    field === 'If-Match'
      ? 'Nothing was changed, because the network was modified in the meantime: get its new ETag for --if-match from ippool network show NETWORK --json'
      : undefined,
  // The service's own words about a complete list need no flag.
  unsafe_reconcile: ({ missing, checked, empty, unknown, restored, unlisted_hosts }) =>
    typeof missing === 'number' && typeof checked === 'number' && (unknown ?? restored) === undefined
      ? incompleteListMessage({
          missing,
          checked,
          isEmptyHost: empty === true,
          hasOtherHosts: unlisted_hosts !== undefined,
        })
      : undefined,
  plan_outdated: ({ plan, reason }) =>
    typeof plan === 'string' && typeof reason === 'string'
      ? `Plan ${plan} cannot be applied, because ${reason}: recompute it with ippool plan rebase ${plan}`
      : undefined,
  provider_conflict: ({ provider, provider_type }) =>
    typeof provider === 'string' && provider_type === 'push'
      ? `The service does not poll the provider ${provider}: report its resources with ippool observe --name ${provider}`
      : undefined,
};

/** The message for an error of the service, with advice that names commands and flags. */
export function messageOf(error: ApiError, command: Pick<Command, 'words' | 'flags'>): string {
  const { code, details, message } = error;
  const own = WRITERS[code as ErrorCode]?.(details, command.words, (name) =>
    command.flags.some((flag) => flag.name === name),
  );
  if (own !== undefined) return details.is_incomplete === true ? `Part of the change was made. ${own}` : own;
  if (code === 'pool_exhausted') return [message].concat(fullNetworkAdvice(details) ?? []).join('. ');
  const flag = code === 'invalid_request' ? flagFor(details.field, command) : undefined;
  return flag === undefined ? message : `${message}; see --${flag}`;
}

/** Names the network that has no address for a request. The service's text does not, because other products' clients match on it. */
function fullNetworkAdvice({ network, cidr, pool, free, is_reserved }: Details): string | undefined {
  // The error for a full container lists the free blocks, and needs no advice.
  if (typeof network !== 'string' || typeof cidr !== 'string' || free !== undefined) return undefined;

  const place = typeof pool === 'string' ? `The pool ${pool} of` : 'Network';
  const remedy =
    is_reserved === true
      ? `delete or narrow a reservation; see ippool reservation list -n ${network}`
      : `release addresses, or enlarge it; see ippool check -n ${network}`;
  return `${place} ${network} (${cidr}) has no room for this request: ${remedy}`;
}

interface IncompleteList {
  readonly missing: number;
  readonly checked: number;
  /** The list is empty, and was compared with the VMs of one host. */
  readonly isEmptyHost: boolean;
  /** Some of the missing VMs are on hosts for which the list has no VM at all. */
  readonly hasOtherHosts: boolean;
}

/** Explains why `reconcile` does not trust a list of VMs. */
export function incompleteListMessage(list: IncompleteList): string {
  const { missing, checked, isEmptyHost, hasOtherHosts } = list;
  if (isEmptyHost) return 'The --live list is empty: if the host has no VMs, repeat with --host NAME --empty';
  const remedy = hasOtherHosts
    ? 'if it lists the VMs of one host, repeat with --host NAME. Use --force only if it is complete for all hosts'
    : 'check that it is complete, then repeat with --host NAME --complete, or once with --force';
  return `The --live list is empty or lacks most VMs (${missing} of ${plural(checked, 'allocation')}): ${remedy}. It must have the IDs of the VMs, not their names`;
}

/** Maps a request field to its flag, for flags that are not named after their field. */
const FLAG_OF_FIELD: Readonly<Record<string, string>> = {
  vm_id: 'vm',
  vm_id_prefix: 'vm-prefix',
  prefix_length: 'length',
  ranges: 'range',
  excluded: 'exclude',
  max_addresses: 'quota',
  max_prefixes: 'prefixes',
  cooldown_seconds: 'cooldown',
  sticky_seconds: 'sticky',
  grace_seconds: 'grace',
  interval_seconds: 'every',
  expires_seconds: 'expires',
  expires_at: 'expires',
  types: 'event',
};

/**
 * Returns the flag that sets a request field. Returns undefined if there is no such flag, or if the flag has the field's exact name and so
 * needs no hint.
 */
function flagFor(field: unknown, { flags }: Pick<Command, 'flags'>): string | undefined {
  if (typeof field !== 'string') return undefined;
  const names = [field.replaceAll('_', '-'), FLAG_OF_FIELD[field]];
  return flags.find(({ name }) => name !== field && names.includes(name))?.name;
}
