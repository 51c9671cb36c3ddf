// Lets the rows of one import or bulk request share their VM's host, which is not stored yet when they are decided.
import { PoolError } from '../../../base/errors.ts';
import { foldVm } from '../../../base/uuid.ts';
import type { AllocationSpec } from '../../pool/decide/allocate.ts';
import type { VmHostReport } from '../../pool/decide/host.ts';
import type { Network } from '../../pool/network/network.ts';
import type { Realms } from './realms.ts';

type HostedRow = Pick<AllocationSpec, 'owner' | 'attributes' | 'report'>;

/** The host that the rows of one ID name in each realm. It is undefined where they disagree, because they may be namesakes. */
type ReportsByRealm = Map<string, VmHostReport | undefined>;

/** The rows of a request that name the host of a fixed address. Add all rows before the first is decided. */
export class SiblingRows<Row extends HostedRow> {
  readonly #vms = new Map<string, { readonly rows: Row[]; reports?: ReportsByRealm }>();

  add(row: Row): void {
    if (!row.report || row.owner.vm_id === '' || row.attributes.floating) return;
    this.#vms.getOrInsertComputed(foldVm(row.owner.vm_id), () => ({ rows: [] })).rows.push(row);
  }

  /** Returns the host that a row names, or for a new fixed address, the one that the other rows give its VM. */
  reportOf(
    realms: Realms,
    network: Network,
    row: HostedRow,
    networkOf: (row: Row) => Network,
  ): VmHostReport | undefined {
    const vm = this.#vms.get(foldVm(row.owner.vm_id));
    if (!vm || row.report || row.attributes.floating || network.byOwner(row.owner)) return row.report;

    vm.reports ??= reportsByRealm(vm.rows, (each) => realms.keyOf(networkOf(each)));
    return vm.reports.get(realms.keyOf(network));
  }
}

function reportsByRealm<Row extends HostedRow>(rows: readonly Row[], realmOf: (row: Row) => string): ReportsByRealm {
  const reports: ReportsByRealm = new Map();
  for (const row of rows) {
    try {
      const realm = realmOf(row);
      const agrees = !reports.has(realm) || reports.get(realm)?.host === row.report?.host;
      reports.set(realm, agrees ? row.report : undefined);
    } catch (error) {
      // A row without a usable network is refused in its own turn.
      if (!(error instanceof PoolError)) throw error;
    }
  }
  return reports;
}
