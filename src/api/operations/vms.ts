import { CONFIG_FORMATS } from '../values/config-formats.ts';
import { invalid } from '../validation/fields.ts';
import { ordersOf, VM_SORT_FIELDS } from '../values/list-orders.ts';
import {
  AddressReplacement,
  DeclaredVm,
  DeletedVm,
  ListedVm,
  MovedVm,
  RestoredVm,
  Vm,
  VmChange,
  VmList,
  VmMove,
  VmRequest,
} from '../schemas/vms.ts';
import { ACTOR, CHANGE, HOST_QUERY, type Operations, PAGE, SEARCH_QUERY } from './operation.ts';
import {
  ADDRESSES,
  FLAG,
  ID_TEXT,
  NAME,
  oneOf,
  type ParameterType,
  path,
  query,
  TEXT,
  VM_ID_PARAMETER,
  VRF,
} from './parameter.ts';

const INSTANCE_PATTERN = '^[A-Za-z0-9._-]{1,64}$';
const INSTANCE: ParameterType<string> = {
  schema: { type: 'string', pattern: INSTANCE_PATTERN },
  parse(name, text) {
    if (new RegExp(INSTANCE_PATTERN).test(text)) return text;
    throw invalid(name, 'it must be 1 to 64 letters, digits, and . _ -, such as a UUID');
  },
};

const vmId = path('vm_id', 'the ID of the VM', VM_ID_PARAMETER);
const vrf = query('vrf', "only the VM's addresses in this VRF; default: in all VRFs", VRF);
const dryRun = query('dry_run', 'report the result without changing anything', FLAG);

/** VMs, each with all its NICs and addresses. */
export const VM_OPERATIONS = {
  '/api/v1/vms': {
    get: {
      summary: 'List VMs in the order of their first matching address, or sorted',
      permission: 'read',
      allowsHostTokens: true,
      rateClass: 'read',
      parameters: [
        query('host', 'only VMs that run on this host, or migrate to it', ID_TEXT),
        query('network', 'only VMs with an address in this network: its ID, name, or CIDR', NAME),
        query('hostname', 'only VMs with this host name, in either case', NAME),
        query(
          'name',
          'only VMs with this host name, alias, or full DNS name, or with this name in their hypervisor',
          NAME,
        ),
        SEARCH_QUERY,
        query(
          'sort',
          'sort by name (the host name, or else the ID) or by host; prefix it with - for descending order',
          oneOf(...ordersOf(VM_SORT_FIELDS)),
        ),
        vrf,
        ...PAGE,
      ],
      responses: { 200: VmList },
      lines: ListedVm,
      errors: [400, 404, 409, 503],
    },
  },
  '/api/v1/vms/{vm_id}': {
    get: {
      summary: 'Get a VM with its NICs and addresses',
      permission: 'read',
      allowsHostTokens: true,
      rateClass: 'read',
      parameters: [vmId, vrf, query('by', 'With vmid, vm_id is the number of a guest in Proxmox', oneOf('id', 'vmid'))],
      responses: { 200: Vm },
      errors: [400, 404, 503],
    },
    put: {
      summary: 'Declare all NICs of a VM, and release what only an earlier PUT listed; or change single NICs',
      permission: 'allocate',
      allowsHostTokens: true,
      rateClass: 'allocate',
      parameters: [
        vmId,
        vrf,
        query('instance', 'an ID for this instance of the VM, which replaces any earlier one; see DELETE', INSTANCE),
        dryRun,
        ACTOR,
      ],
      body: VmRequest,
      responses: { 200: DeclaredVm, 201: DeclaredVm },
      errors: [400, 404, 409, 412, 413, 415, ...CHANGE],
    },
    patch: {
      summary: 'Change the names, description, host, MACs, or addresses of a VM, all or none, and keep everything else',
      permission: 'allocate',
      rateClass: 'allocate',
      parameters: [vmId, vrf, dryRun, ACTOR],
      body: VmChange,
      responses: { 200: DeclaredVm },
      errors: [400, 404, 409, 412, 413, 415, ...CHANGE],
    },
    delete: {
      summary: 'Release all addresses of a VM',
      permission: 'allocate',
      allowsHostTokens: true,
      rateClass: 'read',
      parameters: [
        vmId,
        vrf,
        query('all_vrfs', 'required to release addresses of several VRFs, tenants, or hosts at once', FLAG),
        HOST_QUERY,
        query('instance', 'release the VM only if it belongs to this instance', INSTANCE),
        dryRun,
        ACTOR,
      ],
      responses: { 200: DeletedVm },
      errors: [400, 404, 409, ...CHANGE],
    },
  },
  '/api/v1/vms/{vm_id}/replace-addresses': {
    post: {
      summary: 'Replace addresses of a VM, and keep everything else; the old ones stay held or reserved',
      permission: 'allocate',
      rateClass: 'allocate',
      parameters: [vmId, vrf, dryRun, ACTOR],
      body: AddressReplacement,
      responses: { 200: DeclaredVm },
      errors: [400, 404, 409, 413, 415, ...CHANGE],
    },
  },
  '/api/v1/vms/{vm_id}/move': {
    post: {
      summary: 'Assign a VM to another host, and release nothing',
      permission: 'allocate',
      rateClass: 'allocate',
      parameters: [vmId, vrf, dryRun, ACTOR],
      body: VmMove,
      responses: { 200: MovedVm },
      errors: [400, 404, 409, 413, 415, ...CHANGE],
    },
  },
  '/api/v1/vms/{vm_id}/restore': {
    post: {
      summary: 'Restore a deleted VM, or some former addresses of a VM, from the history',
      permission: 'allocate',
      rateClass: 'allocate',
      parameters: [
        vmId,
        vrf,
        query('ips', 'only these former addresses, separated by commas; the VM may still have others', ADDRESSES),
        dryRun,
        ACTOR,
      ],
      responses: { 200: RestoredVm },
      errors: [400, 404, 409, ...CHANGE],
    },
  },
  '/api/v1/vms/{vm_id}/config': {
    get: {
      summary: "Get the network configuration for a VM's guest",
      permission: 'read',
      allowsHostTokens: true,
      rateClass: 'read',
      parameters: [
        vmId,
        query('format', 'the program that reads it; default: cloud-init', oneOf(...CONFIG_FORMATS)),
        query('nic', 'only the NIC with this name', TEXT),
        query('family', 'only IPv4 or only IPv6 addresses', oneOf('4', '6')),
        vrf,
      ],
      contentType: 'text/plain',
      responses: { 200: { type: 'string' } },
      errors: [400, 404, 503],
    },
  },
} as const satisfies Operations;
