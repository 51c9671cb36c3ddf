import { invalid } from '../validation/fields.ts';
import { HOST_RULE } from '../schema.ts';
import { ForcedStartConflicts, ForcedStartReport } from '../schemas/forced-starts.ts';
import { GuestReport } from '../schemas/guests.ts';
import {
  Host,
  HostFeedMessage,
  HostFeedRequest,
  HostList,
  HostReport,
  HostVm,
  HostVmChange,
  HostVmRequest,
  RegisteredHost,
} from '../schemas/hosts.ts';
import { Hypervisor, HypervisorList, Resumption } from '../schemas/hypervisors.ts';
import { SightingChecks, SightingReport } from '../schemas/sightings.ts';
import { NOTE_HEADER } from '../values/notes.ts';
import { ACTOR, CHANGE, type Operations } from './operation.ts';
import { FLAG, header, NAME, type ParameterType, path, query, VM_ID_PARAMETER } from './parameter.ts';

const HOST_NAME: ParameterType<string> = {
  schema: { type: 'string', pattern: '^[!-~]{1,255}$' },
  parse(name, text) {
    if (/^[!-~]{1,255}$/.test(text)) return text;
    throw invalid(name, `it must be ${HOST_RULE}`);
  },
};

const host = path('host', 'the name of the host', HOST_NAME);
const vmId = path('vm_id', 'the ID of the VM', VM_ID_PARAMETER);
export const AGENT = [
  header('X-Agent-Version', 'the version of the agent'),
  header(
    'X-Machine',
    'marks of the hardware, each KIND:HASH, separated by spaces; another machine with this host name gets 409',
  ),
] as const;
const NOTES = header(
  NOTE_HEADER,
  'the notes from this header of earlier responses, separated by spaces; if one proves a loss, new VMs wait',
);
const RETURN_EPOCH = header(
  'X-Epoch',
  'for a host that was declared dead: the epoch that the 409 of its previous report has named',
);
const LIST_HOLDS = header('X-List-Holds', 'false leaves holds out of the response; default: true');
const EPOCH = header(
  'X-Epoch',
  "the VM's epoch as the agent has seen it last; if it is out of date, respond with 409 and change nothing",
);
const FOR_AGENTS = { permission: 'allocate', allowsHostTokens: true, rateClass: 'read' } as const;

/** Hypervisors. The calls under /api/v1/hosts are about those that run `ippool agent`, unless they say otherwise. */
export const HOST_OPERATIONS = {
  '/api/v1/hypervisors': {
    get: {
      summary: 'List all hosts, with or without an agent',
      permission: 'read',
      rateClass: 'read',
      responses: { 200: HypervisorList },
      lines: Hypervisor,
      errors: [400, 503],
    },
  },
  '/api/v1/resume': {
    post: {
      summary: 'End the wait after a loss; a new VM may then get an address that a guest of an awaited host still uses',
      permission: 'operate',
      rateClass: 'network',
      parameters: [query('host', 'stop waiting only for this host', HOST_NAME), ACTOR],
      responses: { 200: Resumption },
      errors: [400, 404, ...CHANGE],
    },
  },
  '/api/v1/hosts': {
    get: {
      summary: 'List the hosts whose agents have registered',
      permission: 'read',
      rateClass: 'read',
      responses: { 200: HostList },
      lines: Host,
      errors: [400, 503],
    },
  },
  '/api/v1/hosts/{host}': {
    get: {
      summary: 'Get a host with its holds and the state of its DHCP and DNS',
      permission: 'read',
      allowsHostTokens: true,
      rateClass: 'read',
      parameters: [host],
      responses: { 200: Host },
      errors: [400, 404, 503],
    },
    put: {
      summary: 'For agents: register a host, report its state, and confirm removals',
      ...FOR_AGENTS,
      parameters: [host, ...AGENT, NOTES, RETURN_EPOCH, LIST_HOLDS, ACTOR],
      hasNote: true,
      body: HostReport,
      bodyLimit: 2 ** 20,
      responses: { 200: RegisteredHost },
      errors: [400, 409, 413, 415, ...CHANGE],
    },
    delete: {
      summary: 'Remove a host that was declared dead from the list, with or without an agent',
      permission: 'operate',
      rateClass: 'network',
      parameters: [host, ACTOR],
      responses: { 204: null },
      errors: [400, 404, 409, ...CHANGE],
    },
  },
  '/api/v1/hosts/{host}/declare-dead': {
    post: {
      summary:
        'Retire a host, with or without an agent: stop waiting for it, free its held addresses, and let other hosts take its VMs',
      permission: 'operate',
      rateClass: 'network',
      parameters: [host, query('force', 'even if it has reported recently', FLAG), ACTOR],
      responses: { 200: Host },
      errors: [400, 404, 409, ...CHANGE],
    },
  },
  '/api/v1/hosts/{host}/replace': {
    post: {
      summary: 'Accept the machine that is being refused under the name of a host, and refuse the previous one',
      permission: 'operate',
      rateClass: 'network',
      parameters: [host, query('force', 'even if the previous machine has reported recently', FLAG), ACTOR],
      responses: { 200: Host },
      errors: [400, 404, 409, ...CHANGE],
    },
  },
  '/api/v1/hosts/{host}/feed': {
    get: {
      summary: "For agents: stream the host's VMs and the DNS names of its networks, and then their changes",
      ...FOR_AGENTS,
      catchesUp: false,
      parameters: [host],
      contentType: 'application/x-ndjson',
      responses: { 200: HostFeedMessage },
      errors: [400, 404, 503],
    },
    post: {
      summary: "For agents: stream the host's feed without the DNS names that it already has; this changes nothing",
      ...FOR_AGENTS,
      parameters: [host],
      body: HostFeedRequest,
      bodyLimit: 2 ** 20,
      contentType: 'application/x-ndjson',
      responses: { 200: HostFeedMessage },
      errors: [400, 404, 413, 415, 503],
    },
  },
  '/api/v1/hosts/{host}/guests': {
    post: {
      summary: 'For agents: report which guests run and have leases, the faults of dnsmasq, and refused starts',
      ...FOR_AGENTS,
      parameters: [host, ...AGENT, ACTOR],
      body: GuestReport,
      bodyLimit: 2 ** 18,
      responses: { 204: null },
      errors: [400, 404, 409, 413, 415, ...CHANGE],
    },
  },
  '/api/v1/hosts/{host}/forced-starts': {
    post: {
      summary: 'For agents: record a forced start in the audit log, and get its conflicts; no address changes',
      ...FOR_AGENTS,
      parameters: [host, ...AGENT, ACTOR],
      body: ForcedStartReport,
      responses: { 200: ForcedStartConflicts },
      errors: [400, 404, 409, 413, 415, ...CHANGE],
    },
  },
  '/api/v1/hosts/{host}/vms/{vm_id}': {
    get: {
      summary: 'For agents: get what the host serves of a VM; nothing if the VM is not on it',
      ...FOR_AGENTS,
      parameters: [
        host,
        vmId,
        query('history', 'also search the history, and set kept_all_addresses', FLAG),
        ...AGENT,
        NOTES,
      ],
      responses: { 200: HostVm },
      errors: [400, 404, 409, 503],
    },
    put: {
      summary: 'For agents: give addresses to a VM that starts on the host or migrates to it; nothing is released',
      ...FOR_AGENTS,
      rateClass: 'allocate',
      parameters: [host, vmId, ...AGENT, NOTES, EPOCH, ACTOR],
      hasNote: true,
      body: HostVmRequest,
      responses: { 200: HostVm },
      errors: [400, 404, 409, 413, 415, ...CHANGE],
    },
    patch: {
      summary: 'For agents: rename a VM, renew its leases, end its migration to the host, or restore its holds',
      ...FOR_AGENTS,
      parameters: [host, vmId, ...AGENT, NOTES, EPOCH, ACTOR],
      body: HostVmChange,
      responses: { 200: HostVm },
      errors: [400, 404, 409, 413, 415, ...CHANGE],
    },
    delete: {
      summary:
        'For agents: release addresses of a VM that the host has stopped serving; a migrating VM goes to its target instead',
      ...FOR_AGENTS,
      parameters: [
        host,
        vmId,
        query('mac', 'only the addresses of the NIC with this MAC', NAME),
        ...AGENT,
        NOTES,
        EPOCH,
        header('X-Transient', 'true if the VM had no definition on this host; it then goes to a host that defines it'),
        ACTOR,
      ],
      responses: { 200: HostVm },
      errors: [400, 404, 409, ...CHANGE],
    },
  },
} as const satisfies Operations;

/** Agents' reports about the devices that they see on their segments. */
export const SIGHTING_OPERATIONS = {
  '/api/v1/hosts/{host}/sightings': {
    post: {
      summary: "For agents: report the addresses that are in use on the host's segments",
      ...FOR_AGENTS,
      parameters: [host, ...AGENT, ACTOR],
      body: SightingReport,
      bodyLimit: 2 ** 20,
      responses: { 200: SightingChecks },
      errors: [400, 404, 409, 413, 415, ...CHANGE],
    },
  },
} as const satisfies Operations;
