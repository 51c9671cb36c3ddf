import { hostname } from 'node:os';
import { resolve } from 'node:path';
import type { Static } from 'typebox';
import * as Type from 'typebox';
import { HOST_RULE } from '../../../api/schema.ts';
import { Vrf } from '../../../api/schemas/networks.ts';
import { checker } from '../../../api/validation/validate.ts';
import { isMissingFile, readSettingsJson } from '../../../config/input-file.ts';
import { PoolError } from '../../../base/errors.ts';
import { isHostName } from '../../../base/net/host-name.ts';
import { FILTER_MODES } from './filter/modes.ts';

export const DEFAULT_SETTINGS_FILE = '/etc/ippool/agent.json';
export const DEFAULT_STATE_DIR = '/var/lib/ippool-agent';

const Path = Type.String({ pattern: '^/', description: 'an absolute path' });
const Name = Type.String({ minLength: 1, maxLength: 255, description: 'a name of 1 to 255 characters' });

const Binding = Type.Object(
  {
    /** The NICs that belong to this binding: those of a libvirt network, or those on a bridge. */
    libvirt_network: Type.Optional(Name),
    bridge: Type.Optional(Name),
    /** On Proxmox: the VLAN that `bridge` reaches, if its name does not say that. */
    vlan: Type.Optional(
      Type.Object(
        { bridge: Name, tag: Type.Integer({ minimum: 1, maximum: 4094, description: 'a VLAN ID from 1 to 4094' }) },
        { description: 'a JSON object such as {"bridge":"vmbr0","tag":20}' },
      ),
    ),
    /**
     * On Proxmox: if true, a NIC that reaches this binding's VLAN by another name, such as an SDN vnet, is served only if it has a static
     * IPv4 address.
     */
    exact_name: Type.Optional(Type.Boolean({ description: 'true or false' })),
    /**
     * The networks in which each NIC gets an address. By default, dnsmasq serves all networks of the VRF that enforce unique MACs and have
     * no per-VM subnets.
     */
    networks: Type.Optional(
      Type.Array(Type.String({ minLength: 1, maxLength: 64 }), {
        minItems: 1,
        maxItems: 4,
        description: 'a list of 1 to 4 networks, each by ID, name, or CIDR',
      }),
    ),
    /** The VRF of the networks; `default` if absent. */
    vrf: Type.Optional(Vrf),
    /** The folder in which the agent writes the files for dnsmasq. */
    dnsmasq: Path,
    /** The pid file of dnsmasq. The default is `pid` in the `dnsmasq` folder. */
    pid_file: Type.Optional(Path),
    /** The lease file, in the format of dnsmasq or of libvirt. The default is `leases` in the `dnsmasq` folder. */
    leases_file: Type.Optional(Path),
    /** Whether the agent reports the addresses that it sees in use on this segment. Absent: false. */
    observe: Type.Optional(Type.Boolean({ description: 'true or false' })),
    /** What happens when a guest uses an address that is not its own; see filter/. Absent: `off`. */
    filter: Type.Optional(Type.Enum(FILTER_MODES, { description: 'off, report, or enforce' })),
    /** Whether another DHCP server shares the segment, and owns the addresses outside the ranges; see shared-dhcp/. Absent: false. */
    keep_dhcp: Type.Optional(Type.Boolean({ description: 'true or false' })),
    /** A DNS domain that contains only VMs. dnsmasq answers all queries for it, and forwards none. */
    dedicated_domain: Type.Optional(Type.String({ description: 'a DNS name such as vm.internal' })),
  },
  { description: 'a JSON object such as {"bridge":"br0","networks":["lan"],"dnsmasq":"/var/lib/ippool-dnsmasq/br0"}' },
);
/** Connects a segment of this host, and its dnsmasq, to networks of ippool. */
export type Binding = Static<typeof Binding>;

/** Whether a hypervisor's hook asks for the addresses of the NICs on this binding. */
export function isHooked({ libvirt_network, bridge }: Binding): boolean {
  return (libvirt_network ?? bridge) !== undefined;
}

export function isFiltered({ filter = 'off' }: Binding): boolean {
  return filter !== 'off';
}

export function usesNftables(binding: Binding): boolean {
  return isFiltered(binding) || binding.keep_dhcp === true;
}

const SettingsFile = Type.Object(
  {
    /** The URL of the service, or a list with the URLs of a cluster's nodes. */
    server: Type.Optional(
      Type.Union([Type.String({ pattern: '^(?:https?://.|unix:/)' }), Type.Array(Type.String(), { minItems: 1 })], {
        description: "a URL such as https://ippool:8080, unix:PATH, or a list with the URLs of a cluster's nodes",
      }),
    ),
    token_file: Type.Optional(Path),
    ca_file: Type.Optional(Path),
    cert_file: Type.Optional(Path),
    key_file: Type.Optional(Path),
    /** The name of this host. A token that is limited to a host must have the same name. */
    host: Type.Optional(Type.String({ pattern: '^[!-~]{1,255}$', description: HOST_RULE })),
    /** The hypervisor whose hooks the agent answers. The default is `libvirt`. */
    hypervisor: Type.Optional(Type.Enum(['libvirt', 'proxmox'], { description: 'libvirt or proxmox' })),
    /** On Proxmox: whether guests without the hookscript are served too. Absent: false. */
    all_guests: Type.Optional(Type.Boolean({ description: 'true or false' })),
    socket: Type.Optional(Path),
    state_dir: Type.Optional(Path),
    bindings: Type.Array(Binding, { minItems: 1, maxItems: 256, description: 'a list of 1 to 256 bindings' }),
  },
  { description: 'a JSON object' },
);
/** The content of a settings file. */
export type SettingsFile = Static<typeof SettingsFile>;

/** The settings of an agent, with their defaults. */
export type AgentSettings = SettingsFile & Required<Pick<SettingsFile, 'server' | 'host' | 'socket' | 'state_dir'>>;

export type HypervisorName = NonNullable<SettingsFile['hypervisor']>;

export function hypervisorOf({ hypervisor = 'libvirt' }: SettingsFile): HypervisorName {
  return hypervisor;
}

/** Whether a hypervisor's hook calls the agent. Otherwise the agent has no socket. */
export function usesHook({ bindings }: SettingsFile): boolean {
  return bindings.some(isHooked);
}

/** Returns the URL of the service, or the URLs of its cluster's nodes, without trailing slashes. */
export function serversOf({ server }: Pick<AgentSettings, 'server'>): string[] {
  return [server].flat().map((url) => url.replace(/\/+$/, ''));
}

/** Splits a list at its commas. The path of a single URL or socket may contain commas, too. */
export function splitServers(text: string): string[] {
  const isSingle = /^(?:unix:|https?:\/\/[^,/]+\/[^,])/.test(text) && !/,\s*(?:https?|unix):/.test(text);
  return isSingle ? [text] : text.split(',').map((url) => url.trim());
}

/** Validates a list of nodes. @returns the problem, worded to follow the name of the setting or flag, or undefined if there is none */
export function problemOfNodes(server: string[]): string | undefined {
  const seen = new Set<string>();
  for (const text of serversOf({ server })) {
    const url = /^https?:\/\/[^\s,?#]+$/.test(text) ? URL.parse(text) : null;
    if (!url) {
      return `lists ${JSON.stringify(text)}: name each node by an http or https URL, such as https://ippool1:8080`;
    }
    if (url.username + url.password !== '') return `lists ${url.host} with a user or a password: use a token instead`;
    if (seen.has(url.href)) return `lists ${text} twice: name each node once`;
    seen.add(url.href);
  }
  return undefined;
}

/** @throws PoolError `usage` */
export function readAgentSettingsFile(path: string): SettingsFile {
  try {
    return checkSettings(readSettingsJson(path, '--config'));
  } catch (cause) {
    const isMissing = isMissingFile(cause);
    if (cause instanceof PoolError && !isMissing) throw cause;
    const text = isMissing
      ? `${path} does not exist: create it with ippool setup libvirt or ippool setup proxmox, or run the agent with --dnsmasq DIR`
      : `Cannot use the settings in ${path}: ${(cause as Error).message}`;
    throw new PoolError('usage', text, { field: '--config' }, cause);
  }
}

/** Reads a settings file, and adds the defaults. @throws PoolError `usage` */
export function readSettings(path = DEFAULT_SETTINGS_FILE): AgentSettings {
  return withDefaults(readAgentSettingsFile(path));
}

export function withDefaults(file: SettingsFile): AgentSettings {
  return {
    server: 'http://127.0.0.1:8080',
    host: hostname(),
    socket: '/run/ippool-agent/agent.sock',
    state_dir: DEFAULT_STATE_DIR,
    ...file,
  };
}

/** @throws Error that names the setting */
export function checkSettings(value: unknown): SettingsFile {
  const checked = checker(SettingsFile)(value);
  if ('problem' in checked) throw new Error(checked.problem.message.replace(/^the body/, 'the file'));
  const file = checked.value;
  refuseUnknown(file, SettingsFile.properties, '');

  for (const [index, binding] of file.bindings.entries()) {
    checkBinding(binding, `bindings[${index}]`, file.bindings.slice(0, index));
  }

  if ((file.cert_file === undefined) !== (file.key_file === undefined)) {
    throw new Error('cert_file and key_file must be set together');
  }

  const servers = [file.server ?? []].flat().flatMap(splitServers);
  if (servers.length <= 1 && !Array.isArray(file.server)) return file;
  const problem = problemOfNodes(servers);
  if (problem !== undefined) throw new Error(`server ${problem}`);
  return { ...file, server: servers };
}

/** @param earlier the bindings that come before this one in the file */
function checkBinding(binding: Binding, field: string, earlier: readonly Binding[]): void {
  refuseUnknown(binding, Binding.properties, `${field}.`);

  const repeated = earlier.some(({ dnsmasq }) => resolve(dnsmasq) === resolve(binding.dnsmasq))
    ? 'dnsmasq'
    : (['libvirt_network', 'bridge'] as const).find((name) =>
        earlier.some((other) => other[name] !== undefined && other[name] === binding[name]),
      );
  if (repeated) throw new Error(`${field}.${repeated} is the same in another binding: merge the two`);

  if (isFiltered(binding) && !isHooked(binding)) {
    throw new Error(`${field}.filter needs to know the guests: add libvirt_network or bridge`);
  }
  if (binding.keep_dhcp && binding.bridge === undefined) {
    throw new Error(`${field}.keep_dhcp needs to know the guests: add bridge`);
  }
  if (binding.dedicated_domain !== undefined && !isHostName(binding.dedicated_domain)) {
    throw new Error(`${field}.dedicated_domain must be a DNS name such as vm.internal`);
  }
  if (!binding.networks && isHooked(binding)) {
    throw new Error(`${field}.networks is missing: list the networks in which its NICs get addresses`);
  }
}

function refuseUnknown(value: object, known: object, prefix: string): void {
  const unknown = Object.keys(value).find((name) => !Object.hasOwn(known, name));
  if (unknown !== undefined) {
    throw new Error(`${prefix}${unknown} is unknown: the settings are ${Object.keys(known).join(', ')}`);
  }
}
