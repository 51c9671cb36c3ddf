import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Binding } from '../../features/hypervisors/agent/settings.ts';
import type { NetworkRequest } from '../../api/schemas/networks.ts';
import { shellWord } from '../../base/shell-quote.ts';
import { readSettingsText } from '../../config/input-file.ts';
import { PoolError } from '../../base/errors.ts';
import { dnsName } from '../../base/net/host-name.ts';
import { jsonText, readTextIfExists, removeSteps, SETTINGS_FOLDER, writeSetupFile } from './files.ts';
import { setupRefusal, type SetupStep } from './steps.ts';

export const RECORD_PATH = join(SETTINGS_FOLDER, 'setup.json');
/**
 * The format version of setup.json. A file without one lacks `has_service`. Version 2 adds `server`, 3 `keep_dhcp` and `vlan`, and
 * 4 `dedicated_domain`.
 */
const VERSION = 4;
export const DNSMASQ_FOLDER = '/var/lib/ippool-dnsmasq';

/** A bridge of this host whose VMs get their addresses from ippool. */
export interface SetupSegment {
  /** The libvirt network that owns the bridge and runs its dnsmasq; absent for a plain bridge. */
  readonly libvirt_network?: string;
  readonly bridge: string;
  readonly vlan?: NonNullable<Binding['vlan']>;
  /** Whether other hosts may use the same subnets for other VMs, as behind NAT. */
  readonly is_local: boolean;
  readonly vrf: string;
  /** The requests with which setup creates the segment's networks in ippool, if they are missing. */
  readonly networks: readonly NetworkRequest[];
  /** The CIDRs of the networks that did not exist before the setup. */
  readonly created: readonly string[];
  /** For an adopted libvirt network: the `<dhcp>` elements that setup has removed, by the address of their `<ip>` element. */
  readonly former_dhcp?: Readonly<Record<string, string>>;
  /** For a plain bridge: whether another DHCP server, such as the router's, stays on. */
  readonly keep_dhcp?: true;
  /** The DNS domain of the networks in lower case, if it contains only VMs. */
  readonly dedicated_domain?: string;
}

/** What `ippool setup server` has set up. */
interface ServerRecord {
  /** The URL at which programs on this machine reach the service. */
  readonly url: string;
  /** The additional names of the service, from `--name`. */
  readonly names: readonly string[];
  /** Whether setup has enabled the backup timer, and may therefore disable it. */
  readonly has_timer: boolean;
}

/** The content of setup.json. It records what was set up on this host, so that setup can repair and undo it. */
export interface SetupRecord {
  readonly segments: readonly SetupSegment[];
  /** Whether setup has created the host's token, and may therefore replace and revoke it. */
  readonly has_token: boolean;
  /** Whether setup has started the service of this host, and may therefore restart and stop it. */
  readonly has_service: boolean;
  readonly server?: ServerRecord;
}

/** @throws PoolError if the file is damaged, or from a newer version */
export function readRecord(path = RECORD_PATH): SetupRecord {
  if (!existsSync(path)) return { segments: [], has_token: false, has_service: false };
  const { version = VERSION, segments, has_token, has_service, server } = fieldsOf(path);
  if (typeof version === 'number' && version > VERSION) {
    throw new PoolError(
      'data_mismatch',
      `${path} has version ${version}, which is from a newer ippool. Install that one`,
    );
  }
  const isKnown = [1, 2, 3, VERSION].includes(version as number) && (server === undefined || isServer(server));
  if (!isKnown || !Array.isArray(segments) || !segments.every(isSegment)) {
    throw setupRefusal(`${path} is damaged. Restore it from a backup of /etc`);
  }
  return { segments, has_token: has_token === true, has_service: has_service === true, ...(server && { server }) };
}

function fieldsOf(path: string): Readonly<Record<string, unknown>> {
  try {
    return { ...(JSON.parse(readSettingsText(path, 'setup.json')) as object) };
  } catch {
    return {};
  }
}

function isSegment(value: unknown): value is SetupSegment {
  const { bridge, vrf, networks, created } = (value ?? {}) as Record<string, unknown>;
  return typeof bridge === 'string' && typeof vrf === 'string' && Array.isArray(networks) && Array.isArray(created);
}

function isServer(value: unknown): value is ServerRecord {
  const { url, names, has_timer } = (value ?? {}) as Record<string, unknown>;
  return typeof url === 'string' && URL.canParse(url) && Array.isArray(names) && typeof has_timer === 'boolean';
}

export function recordText(record: SetupRecord): string {
  return jsonText({ version: VERSION, ...record });
}

export function recordSteps(record: SetupRecord, subject = 'this setup'): SetupStep[] {
  const text = recordText(record);
  if (readTextIfExists(RECORD_PATH) === text) return [];
  return [{ text: `Record ${subject} in ${RECORD_PATH}`, run: () => writeSetupFile(RECORD_PATH, text) }];
}

/** Returns the steps that remove the hypervisor's setup from the record. The entry for `ippool setup server` stays. */
export function recordRemovalSteps(record: SetupRecord): SetupStep[] {
  return record.server
    ? recordSteps({ ...record, segments: [], has_token: false }, 'the change')
    : removeSteps(RECORD_PATH);
}

/** Returns a label such as `the libvirt network default` or `the bridge br0`, which is used in messages and as the segment's key. */
export function bindingLabelOf({ libvirt_network, bridge = '' }: Pick<Binding, 'libvirt_network' | 'bridge'>): string {
  return libvirt_network === undefined ? `the bridge ${bridge}` : `the libvirt network ${libvirt_network}`;
}

/** Returns the flag with which a repeated setup selects a segment. */
export function selectorOf({ libvirt_network, bridge }: SetupSegment): string {
  return libvirt_network === undefined ? `--bridge ${bridge}` : `--name ${shellWord(libvirt_network)}`;
}

/** Returns the DNS domain that setup has given a segment's networks, in lower case. The service may have another one by now. */
export function recordedDomainOf({ networks }: Pick<SetupSegment, 'networks'>): string | undefined {
  return dnsName(networks[0]?.domain ?? '');
}

export function bindingOf(segment: SetupSegment): Binding {
  const { libvirt_network: name, bridge, networks, vrf, keep_dhcp, vlan, dedicated_domain } = segment;
  const served = { networks: networks.map(({ cidr }) => cidr), vrf, ...(dedicated_domain && { dedicated_domain }) };
  // config/ippool-dnsmasq@.service expects this folder.
  if (name === undefined) {
    return {
      bridge,
      ...served,
      dnsmasq: join(DNSMASQ_FOLDER, `bridge-${bridge}`),
      ...(keep_dhcp && { keep_dhcp }),
      ...(vlan && { vlan }),
    };
  }
  return {
    libvirt_network: name,
    bridge,
    ...served,
    dnsmasq: join(DNSMASQ_FOLDER, `network-${encodeURIComponent(name)}`),
    pid_file: `/run/libvirt/network/${name}.pid`,
    leases_file: `/var/lib/libvirt/dnsmasq/${bridge}.status`,
  };
}
