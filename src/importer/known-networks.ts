import type { Network } from '../client/client.ts';
import { isObject } from '../input/json.ts';
import { formatAddress } from '../net/address.ts';
import { type Cidr, formatCidr, lastAddress, overlaps, parseCidr } from '../net/cidr.ts';
import { DEFAULT_VRF } from '../net/vrf.ts';
import type { Warn } from '../input/decode.ts';
import { MAX_NETWORKS } from './batches.ts';
import type { FileRows } from './file-rows.ts';
import type { ImportClient } from './import-run.ts';

interface Known {
  readonly cidr: Cidr;
  readonly vrf: unknown;
  readonly gateway: unknown;
}

/** The networks of the service and of a file. The service is asked once, and only if a file needs it. */
export class KnownNetworks {
  readonly #client: ImportClient;
  readonly #rows: FileRows;
  #existing: Promise<Network[]> | undefined;
  #roles: Map<unknown, string> | undefined;

  constructor(client: ImportClient, rows: FileRows) {
    this.#client = client;
    this.#rows = rows;
  }

  /** Adds the networks that the file implies, unless a known one overlaps them. */
  async addImplied(warn: Warn): Promise<void> {
    // Of nested ones, the largest holds all of their addresses.
    const implied = this.#rows.implied.sort((a, b) => a.cidr.prefixLength - b.cidr.prefixLength);
    if (implied.length === 0) return;
    const known = await this.#all();
    const limit = this.#rows.allocations.indexes().length > 0 ? known.length + MAX_NETWORKS : Infinity;
    for (const network of implied) {
      if (known.length > limit) return; // the file is refused, and comparing each with all others would take long
      const { cidr, vrf, gateway } = network;
      const other = known.find((each) => (vrf === undefined || each.vrf === vrf) && overlaps(each.cidr, cidr));
      const text = formatCidr(cidr);
      if (other && other.cidr.prefixLength !== cidr.prefixLength)
        warn(`The file's network ${text} is not added, because it overlaps ${formatCidr(other.cidr)}`);
      else if (other && gateway !== undefined && other.gateway !== gateway) {
        const remedy = `set it with ippool network update ${text} --gateway ${gateway}`;
        warn(`The file's gateway ${gateway} is not that of the existing network: ${remedy}`);
      }
      if (other) continue;
      this.#rows.addNetwork(network);
      known.push({ cidr, vrf: vrf ?? DEFAULT_VRF, gateway });
      if (gateway === undefined)
        warn(
          `The file names no gateway for the new network ${text}: set it with ippool network update ${text} --gateway`,
        );
    }
  }

  /** What an address is to a network, if it is not for hosts. @param ip canonical text */
  async roleOf(ip: string): Promise<string | undefined> {
    this.#roles ??= new Map(
      (await this.#all()).flatMap(({ cidr, gateway }) => [
        [formatAddress(cidr.family, cidr.base), `network address of ${formatCidr(cidr)}`],
        [formatAddress(cidr.family, lastAddress(cidr)), `broadcast address of ${formatCidr(cidr)}`],
        [gateway, `gateway of ${formatCidr(cidr)}`],
      ]),
    );
    return this.#roles.get(ip);
  }

  async #all(): Promise<Known[]> {
    const { networks } = this.#rows;
    const existing = await (this.#existing ??= this.#client.networks.list());
    return [...existing, ...networks.indexes().map((index) => networks.at(index))].flatMap((row) => {
      if (!isObject(row) || row.kind === 'container' || typeof row.cidr !== 'string') return [];
      const cidr = parseCidr(row.cidr);
      return cidr ? { cidr, vrf: row.vrf ?? DEFAULT_VRF, gateway: row.gateway } : [];
    });
  }
}
