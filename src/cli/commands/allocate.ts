import { changeList } from '../../base/collections/list-change.ts';
import { BULK_LIMIT, COUNT_LIMIT, WAIT_LIMIT } from '../../api/values/limits.ts';
import type { AllocationRequest, NetworkAllocation } from '../../client/client.ts';
import { warnOfLooseAddresses } from '../advice/loose-addresses.ts';
import { warnOfRouterAddresses } from '../advice/router-address.ts';
import { ALLOCATIONS, expandAddresses, printAllocation } from '../views/allocation.ts';
import { type Command, NETWORK_FLAG, VRF_FLAG } from '../command.ts';
import { DATE_FLAGS, MAP_FLAG, RENAME_VRF_FLAG } from '../exchange/read-flags.ts';
import { idempotencyKeyOf, withIdempotencyKey } from '../flags/idempotency-key.ts';
import type { Flag } from '../parse/flag.ts';
import { defined, type Input, flagError } from '../parse/input.ts';
import { ONLY_FLAG, requireListForOnly } from '../flags/lists.ts';
import {
  ALLOCATION_METADATA_FLAGS,
  metadataChangesIn,
  NAME_FLAGS,
  readNameFlags,
  TAGS_FLAG,
  tagsIn,
} from '../flags/metadata.ts';
import { sendSetAside, SET_ASIDE_FLAG } from '../actions/set-aside.ts';

const DEFAULT_NETWORK = 'default';
/** The flags that are valid only together with --from. */
const ABOUT_FILE: readonly string[] = [
  'format',
  'atomic',
  ...[MAP_FLAG, RENAME_VRF_FLAG, ...DATE_FLAGS].map(({ name }) => name),
];
/** The flags that can be combined with --from, besides the connection flags. The other values come from the rows of the file. */
const WITH_FILE: readonly string[] = ['from', ...ABOUT_FILE, 'network', 'cidr', 'vrf', 'quiet'];

/** The flags for the attributes of an allocation, which `allocation edit` shares. */
export const ATTRIBUTE_FLAGS: readonly Flag[] = [
  { name: 'hostname', short: 'H', kind: 'text', help: 'Hostname' },
  { name: 'mac', kind: 'text', help: 'MAC address, or auto to generate one' },
  { name: 'description', short: 'd', kind: 'text', allowsEmpty: true, help: 'Description' },
];

export const allocate: Command = {
  words: 'allocate',
  group: 'Addresses',
  operand: '[vm]',
  help: 'Allocate an address, a range, or a prefix',
  flags: [
    {
      name: 'vm',
      kind: 'text',
      help: 'Owner, instead of the argument; repeating the command returns the same address',
    },
    {
      ...NETWORK_FLAG,
      help: 'Network (default: the one that contains --ip, or is named default); with a list, one address in each',
    },
    { name: 'cidr', short: 'c', kind: 'text', help: 'Network, by its CIDR' },
    VRF_FLAG,
    { name: 'nic', kind: 'text', help: 'NIC of the VM' },
    { name: 'host', kind: 'text', help: 'Host that runs the VM, for list --host and reconcile --host' },
    { name: 'count', short: 'k', kind: 'text', help: 'Number of addresses, as one range (default 1)' },
    { name: 'separate', kind: 'switch', help: 'With --count: addresses need not be adjacent' },
    { name: 'ip', kind: 'text', help: 'Allocate exactly this address' },
    SET_ASIDE_FLAG,
    { name: 'force', kind: 'switch', help: 'With --ip: take an address that a host lists for a running guest' },
    { name: 'claim', kind: 'switch', help: 'With --ip and --vm: take over an allocation that no VM owns' },
    {
      name: 'floating',
      kind: 'switch',
      help: 'With --ip, --vm, and --nic: move the address from the same NIC of another VM',
    },
    { name: 'pool', kind: 'text', help: 'Pool to allocate from (default: the addresses outside all pools)' },
    { name: 'prefix-length', kind: 'text', help: 'Delegate a prefix of this length, such as 64' },
    { name: 'ttl', short: 'T', kind: 'text', help: 'Lease: seconds, 90m, 12h, 7d (default: until released)' },
    { name: 'wait', kind: 'text', help: `Seconds to wait for an address; at most ${WAIT_LIMIT}` },
    ...ATTRIBUTE_FLAGS,
    TAGS_FLAG,
    ...NAME_FLAGS,
    ...ALLOCATION_METADATA_FLAGS,
    ONLY_FLAG,
    {
      name: 'idempotency-key',
      kind: 'text',
      help: 'Without --vm: repeating the command with this key returns the same address',
    },
    {
      name: 'from',
      kind: 'text',
      completes: 'file',
      help: 'CSV, xlsx, or JSON file with one request per row, or - for standard input; existing allocations stay as they are',
    },
    {
      name: 'format',
      short: 'f',
      kind: 'text',
      choices: ['csv', 'json'],
      help: 'Format of the --from file: csv or json (default: detected)',
    },
    MAP_FLAG,
    RENAME_VRF_FLAG,
    ...DATE_FLAGS,
    { name: 'atomic', kind: 'switch', help: `With --from: all rows or none, at most ${BULK_LIMIT}` },
    { name: 'quiet', short: 'q', kind: 'switch', help: 'Print only the addresses, one per line' },
  ],
  flagGroups: {
    Placement: ['cidr', 'vrf', 'pool', 'wait'],
    Owner: ['nic', 'host', 'force', 'claim', 'floating', 'idempotency-key'],
    'Larger blocks': ['separate', 'prefix-length'],
    DNS: ['aliases', 'ptr'],
    Details: ['description', 'tags', 'role', 'purpose', 'environment', 'labels', 'label', 'only'],
    'From a file': ['from', 'format', 'map', 'rename-vrf', 'date-order', 'utc-offset', 'atomic'],
  },
  examples: [
    'allocate app1',
    'allocate --ip 10.1.0.9 --hostname printer',
    'allocate --vm vm-4711 --server http://127.0.0.1:9000',
    'allocate --cidr 192.168.1.0/24 --count 5 --description "Load balancers"',
    'allocate -n v4net,v6net --vm vm-4711 --mac auto',
    'allocate --from vms.csv',
  ],
  takesOnlyVmIds: true,
  run: async (context) => {
    const { input, out, client } = context;
    const file = input.text('from');
    for (const { name } of allocate.flags) {
      if (input.flags[name] === undefined) continue;
      if (file !== undefined && !WITH_FILE.includes(name)) throw flagError(name, 'cannot be combined with --from');
      if (file === undefined && ABOUT_FILE.includes(name)) throw flagError(name, 'needs --from');
    }
    const { operand: vm } = input;
    if (vm !== undefined) {
      for (const name of ['vm', 'from']) {
        if (input.flags[name] !== undefined) throw flagError(name, `cannot be combined with the argument ${vm}`);
      }
    }

    if (file !== undefined) {
      const { allocateRows } = await import('../actions/bulk.ts');
      return allocateRows(context, file);
    }

    const request = requestOf(input);
    const idempotencyKey = idempotencyKeyOf(input);
    const isQuiet = input.on('quiet');
    const advice = () => import('../advice/mistaken-operand.ts');
    if (vm !== undefined) await (await advice()).refuseMistakenVm(context, vm);

    const service = await client();
    // Without a VM or a key of the user's, the allocations are new, so their lists are empty.
    const body = (request.vm_id ?? idempotencyKey) === undefined ? withWholeLists(request) : request;
    const send = (key: string | undefined) => {
      const create = (terms: AllocationRequest) =>
        service.allocations.create({ ...body, ...terms }, { idempotencyKey: key });
      return sendSetAside(input, create).catch(async (error: unknown) => {
        const network = await (await advice()).networkInsteadOfDefault(context, error);
        return sendSetAside(input, (terms) => create({ ...terms, network }));
      });
    };
    const response = await (request.vm_id === undefined ? withIdempotencyKey(context, send) : send(idempotencyKey));

    if (isQuiet && !out.isJson) {
      for (const address of [response].flat().flatMap(expandAddresses)) await out.line(address);
    } else if (Array.isArray(response)) {
      await out.list(response, ALLOCATIONS);
    } else {
      await printAllocation(context, response, titleOf(response));
    }
    if (request.ip === undefined) await warnOfRouterAddresses(context, [response].flat());
    await warnOfLooseAddresses(context, [response].flat());
    return 0;
  },
};

function titleOf({ prefix, end_ip }: NetworkAllocation): string {
  if (prefix !== undefined) return 'Prefix allocated successfully';
  return end_ip === undefined ? 'IP allocated successfully' : 'IP range allocated successfully';
}

function requestOf(input: Input): AllocationRequest {
  const networks = input.list('network') ?? [];
  const cidr = input.text('cidr');
  if (input.on('separate') && input.text('count') === undefined) throw flagError('separate', 'needs --count');
  if (input.on('set-aside') && input.text('ip') === undefined) throw flagError('set-aside', 'needs --ip');
  if (input.on('force') && input.text('ip') === undefined) throw flagError('force', 'needs --ip');
  requireListForOnly(input, allocate.flags);

  return defined({
    ...(networks.length > 1
      ? { networks }
      : { network: networks[0] ?? (cidr === undefined ? DEFAULT_NETWORK : undefined) }),
    cidr,
    vrf: input.text('vrf'),
    count: input.whole('count', 1, COUNT_LIMIT),
    contiguous: input.on('separate') ? false : undefined,
    vm_id: input.operand ?? input.text('vm'),
    nic: input.text('nic'),
    host: input.text('host'),
    ip: input.text('ip'),
    force: input.on('force') ? true : undefined,
    claim: input.on('claim') ? true : undefined,
    floating: input.on('floating') ? true : undefined,
    pool: input.text('pool'),
    prefix_length: input.whole('prefix-length', 1, 128),
    hostname: input.text('hostname'),
    mac: input.text('mac'),
    description: input.text('description'),
    ...tagsIn(input),
    ...readNameFlags(input),
    ...metadataChangesIn(input),
    ttl: input.seconds('ttl'),
    wait: input.whole('wait', 1, WAIT_LIMIT),
  });
}

/** Replaces the changes of tags and aliases with the lists that they give a new allocation. */
function withWholeLists({ tag_changes, alias_changes, ...request }: AllocationRequest): AllocationRequest {
  return {
    ...request,
    ...(tag_changes && { tags: changeList([], tag_changes) }),
    ...(alias_changes && { aliases: changeList([], alias_changes) }),
  };
}
