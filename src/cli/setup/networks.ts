import { NetworkRequest } from '../../api/schemas/networks.ts';
import { checker } from '../../api/validation/validate.ts';
import type { Client, Network } from '../../client/client.ts';
import { PoolError } from '../../base/errors.ts';
import { changeLabels, markOf } from '../../core/own-labels.ts';
import { overlaps, parseCidr } from '../../base/net/cidr.ts';
import { isInRanges } from '../../base/net/range.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import type { SetupSegment } from './record.ts';
import { setupRefusal, type SetupStep } from './steps.ts';

/** A segment whose VRF has not been chosen yet; see {@link placeSegment}. */
export type NewSegment = Omit<SetupSegment, 'vrf' | 'created'>;

export interface SetupSite {
  readonly host: string;
  /** Whether the service runs on another host. */
  readonly isRemote: boolean;
  /** The networks that exist in the service. */
  readonly networks: readonly Network[];
  /** The value of --vrf. */
  readonly vrf: string | undefined;
}

/**
 * Chooses the VRF of a segment, and which of its networks to create.
 *
 * libvirt hosts often use the same NAT subnet for different VMs. So without `--vrf`, a host-local segment gets a VRF named after its host,
 * unless the service runs on this host and the segment conflicts with nothing in the default VRF.
 *
 * @throws PoolError if a network overlaps another one, or is local to another host
 */
export function placeSegment(segment: NewSegment, site: SetupSite): SetupSegment {
  const obstacleIn = (vrf: string) => segment.networks.map((each) => obstacle(each, vrf, site)).find(Boolean);
  const isApart = segment.is_local && (site.isRemote || obstacleIn(DEFAULT_VRF) !== undefined);
  const vrf = site.vrf ?? (isApart ? asName(`host-${site.host}`) : DEFAULT_VRF);
  const reason = obstacleIn(vrf);
  if (reason !== undefined) throw setupRefusal(`${reason}. Use another subnet, or another VRF with --vrf`);

  const names = new Set(site.networks.filter((network) => network.vrf === vrf).map(({ name }) => name));
  const networks = segment.networks.map(({ name, ...network }) => {
    const wanted = asName(name ?? '');
    const request = {
      ...network,
      // Never name a network `default`, because requests that name no network would allocate from it.
      ...(wanted !== '' && wanted !== 'default' && !names.has(wanted) && { name: wanted }),
      ...(segment.is_local && { labels: changeLabels(undefined, { marks: { localTo: site.host } }) }),
      vrf,
      unique_mac: true,
    };
    const checked = checker(NetworkRequest)(request);
    if ('problem' in checked) throw new PoolError('usage', checked.problem.message, { field: checked.problem.field });
    return request;
  });
  const created = networks.filter(({ cidr }) => !findNetwork(site.networks, cidr, vrf)).map(({ cidr }) => cidr);
  return { ...segment, vrf, networks, created };
}

export function findNetwork(networks: readonly Network[], cidr: string, vrf: string): Network | undefined {
  return networks.find((network) => network.kind === 'network' && network.cidr === cidr && network.vrf === vrf);
}

/** Returns the current CIDR of a network, which may have been resized since the setup. The agent follows a resize by itself. */
export function currentCidrOf(networks: readonly Network[], cidr: string, vrf: string): string {
  const [only, another] = networks.filter(
    (each) => each.kind === 'network' && each.vrf === vrf && doCidrsOverlap(each.cidr, cidr),
  );
  return only && !another ? only.cidr : cidr;
}

/** Returns the segment with the CIDR of each network replaced by {@link currentCidrOf}. */
export function withCurrentCidrs(segment: SetupSegment, existing: readonly Network[]): SetupSegment {
  const networks = segment.networks.map((each) => ({ ...each, cidr: currentCidrOf(existing, each.cidr, segment.vrf) }));
  return { ...segment, networks };
}

/** Creates the missing networks of a segment, and prepares the existing ones for DHCP. */
export function networkSetupSteps(segment: SetupSegment, existing: readonly Network[], client: Client): SetupStep[] {
  const { vrf } = segment;
  return withCurrentCidrs(segment, existing).networks.flatMap((request): SetupStep[] => {
    const title = `the ippool network ${request.cidr}${vrf === DEFAULT_VRF ? '' : ` in the VRF ${vrf}`}`;
    const network = findNetwork(existing, request.cidr, vrf);
    if (!network) return [{ text: `Create ${title}`, run: () => client.networks.add(request) }];
    if (network.subnet_length !== undefined) {
      throw new PoolError(
        'usage',
        `${network.cidr} cannot be served by DHCP, because each of its VMs gets its own subnet: use another network or VRF`,
      );
    }

    const update = (text: string, change: Parameters<Client['networks']['update']>[1]) => {
      return { text, run: () => client.networks.update(network.id, change) };
    };
    const localTo = markOf({ labels: request.labels ?? undefined }, 'localTo');
    const labels = changeLabels(network, { marks: { localTo } });
    const own = (request.excluded ?? []).filter((ip) => ip !== network.gateway && !network.excluded.includes(ip));
    const excluded = [...network.excluded, ...own.filter((ip) => mayAllocate(network, ip))];
    return [
      network.unique_mac ? [] : update(`Make ${title} enforce unique MACs`, { unique_mac: true }),
      localTo === undefined || localTo === markOf(network, 'localTo')
        ? []
        : update(`Mark ${title} as local to this host`, { labels }),
      excluded.length === network.excluded.length
        ? []
        : update(`Exclude this host's own address from ${title}`, { excluded }),
    ].flat();
  });
}

export function mayAllocate(
  { ranges, excluded }: Readonly<Record<'ranges' | 'excluded', readonly string[]>>,
  ip: string,
): boolean {
  return (ranges.length === 0 || isInRanges(ranges, ip)) && !isInRanges(excluded, ip);
}

function obstacle({ cidr }: NetworkRequest, vrf: string, { networks, host }: SetupSite): string | undefined {
  const other = networks.find((each) => each.kind === 'network' && each.vrf === vrf && doCidrsOverlap(each.cidr, cidr));
  if (!other) return undefined;
  if (other.cidr !== cidr) return `${cidr} overlaps the network ${other.cidr} in the VRF ${vrf}`;
  const owner = markOf(other, 'localTo') ?? host;
  return owner === host ? undefined : `${cidr} in the VRF ${vrf} is local to the host ${owner}`;
}

export function doCidrsOverlap(first: string, second: string): boolean {
  const a = parseCidr(first);
  const b = parseCidr(second);
  return a !== undefined && b !== undefined && overlaps(a, b);
}

/** Converts a text to a valid name for a network or a VRF. */
function asName(text: string): string {
  return text
    .replaceAll(/[^\w.-]/g, '-')
    .slice(0, 64)
    .replaceAll(/^[_.-]+|[_.-]+$/g, '');
}
