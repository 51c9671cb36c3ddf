import type { Warn } from '../input/decode.ts';
import { isObject } from '../input/json.ts';
import { addressIn } from '../input/spelling.ts';
import { formatAddress } from '../net/address.ts';
import { type Cidr, firstHost, formatCidr, lastHost } from '../net/cidr.ts';
import { DEFAULT_VRF } from '../net/vrf.ts';
import { networkWordsOf, routerAdviceOf, type RouterAllocation } from '../base/remedy.ts';
import type { FileRows } from './file-rows.ts';

/** A new network without a gateway, or an existing network that does not have the gateway of the file. */
export interface GatewayGap {
  readonly cidr: Cidr;
  readonly vrf: string | undefined;
  /** The gateway that the file names. */
  readonly gateway?: string;
}

/** A row with one address. */
interface Listed extends RouterAllocation {
  readonly vrf: string;
}

const ROUTER_NAME = /router|gateway|firewall|sense|(?<![a-z])(?:fw|gw|rtr)(?![a-z])/i;

/**
 * Says how to set each gateway. A gateway cannot be allocated, so if the file lists an address that may be the router's, the warning also
 * has the commands that turn that allocation into a reservation.
 */
export function warnOfGateways(rows: FileRows, gaps: readonly GatewayGap[], warn: Warn): void {
  const listed = gaps.length === 0 ? [] : rowsWith(rows, new Set(gaps.flatMap(candidatesOf)));
  const warnings = new Set<string>();
  for (const gap of gaps) {
    const { vrf, gateway } = gap;
    const cidr = formatCidr(gap.cidr);
    const found = candidatesOf(gap).flatMap((ip) =>
      listed.filter((row) => row.ip === ip && (row.vrf === '' || row.vrf === (vrf ?? DEFAULT_VRF))),
    );
    const router =
      found.find(({ vm_id, hostname, description }) => ROUTER_NAME.test(`${vm_id} ${hostname} ${description}`)) ??
      found.find(({ vm_id }) => vm_id === '' || gateway !== undefined);
    const plain = `set it with ippool network update ${networkWordsOf(cidr, vrf)} --gateway ${gateway ?? 'ADDRESS'}`;
    const problem =
      gateway === undefined
        ? `The file names no gateway for the new network ${cidr}`
        : `The file's gateway ${gateway} is not that of the existing network`;
    const start = router && gateway !== undefined ? problem : `${problem}: ${plain}`;
    const warning = router ? `${start}. ${routerAdviceOf(router, cidr, vrf)}` : start;
    if (warnings.has(warning)) continue;
    warnings.add(warning);
    warn(warning);
    if (router) rows.routers.push({ ip: router.ip, cidr, vrf: vrf ?? DEFAULT_VRF, warning });
  }
}

/** The addresses that the router may have. */
function candidatesOf({ cidr, gateway }: GatewayGap): string[] {
  if (gateway !== undefined) return [gateway];
  return [firstHost(cidr), lastHost(cidr)].map((value) => formatAddress(cidr.family, value));
}

function rowsWith({ allocations }: FileRows, addresses: ReadonlySet<string>): Listed[] {
  const textOf = (value: unknown) => (typeof value === 'string' ? value : '');
  return allocations.indexes().flatMap((index) => {
    const row = allocations.at(index);
    if (!isObject(row) || (row.end_ip ?? row.prefix) !== undefined || (row.count ?? 1) !== 1) return [];
    const ip = addressIn(textOf(row.ip)) ?? '';
    if (!addresses.has(ip)) return [];
    const { vrf, vm_id, hostname, description } = row;
    return { ip, vrf: textOf(vrf), vm_id: textOf(vm_id), hostname: textOf(hostname), description: textOf(description) };
  });
}
