import { SetMap } from '../../../base/collections/set-map.ts';
import { parseAddress } from '../../../base/net/address.ts';
import type { StoredDisputedAddress } from './events.ts';

/** What a dispute may be about. Addresses are given by their values, and match in any VRF and family. */
export interface DisputeSubjects {
  readonly vmId?: string;
  readonly macs?: readonly string[];
  readonly addresses: readonly bigint[];
}

/** Finds the hosts that report disputed addresses, so that a request need not read the disputes of all hosts. */
export class DisputingHosts {
  readonly #all = new Set<string>();
  /** The keys are in lower case, because UUIDs ignore the case. */
  readonly #byVm = new SetMap<string, string>();
  readonly #byMac = new SetMap<string, string>();
  readonly #byAddress = new SetMap<bigint, string>();

  get isEmpty(): boolean {
    return this.#all.size === 0;
  }

  /** Returns at least the hosts with a dispute about one of the subjects. Without subjects, it returns all hosts. */
  find(subjects?: DisputeSubjects): string[] {
    if (!subjects) return [...this.#all];
    const { vmId, macs = [], addresses } = subjects;
    const names = [
      ...(vmId === undefined ? [] : this.#byVm.get(vmId.toLowerCase())),
      ...macs.flatMap((mac) => this.#byMac.get(mac)),
      ...addresses.flatMap((value) => this.#byAddress.get(value)),
    ];
    return [...new Set(names)];
  }

  index(method: 'add' | 'delete', name: string, disputed: readonly StoredDisputedAddress[]): void {
    this.#all[method](name);
    for (const { vm_id, mac, ip } of disputed) {
      const address = parseAddress(ip);
      this.#byVm[method](vm_id.toLowerCase(), name);
      if (mac !== undefined) this.#byMac[method](mac, name);
      if (address) this.#byAddress[method](address.value, name);
    }
  }
}
