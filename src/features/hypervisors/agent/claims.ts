import { ApiError, Unreachable } from '../../../client/client.ts';
import type { HostsClient } from '../../../client/hosts.ts';
import type { TextLog } from '../../../base/text-log.ts';
import { PoolError } from '../../../base/errors.ts';
import { isHome, type VmRecord } from './record.ts';
import type { Records } from './records.ts';
import { refusesStart } from './refusals.ts';
import type { RunningGuests } from './running-guests.ts';
import type { Starts } from './starts.ts';

interface ClaimsOptions {
  readonly hosts: HostsClient;
  readonly host: string;
  readonly records: Records;
  readonly running: RunningGuests;
  readonly starts: Starts;
  readonly log: TextLog;
}

/**
 * Asks the service to assign a VM to this host after its guest has started here without the service. Such a start has no epoch, which is
 * the number by which the service orders a VM's starts. The service grants this *claim* unless the VM has started elsewhere since, or the
 * VM's recorded host answers that the VM runs there. A refusal is final, and the conflict is reported.
 */
export class Claims {
  readonly #options: ClaimsOptions;

  constructor(options: ClaimsOptions) {
    this.#options = options;
  }

  /**
   * Claims the VMs that started here without the service, and that a restored backup places elsewhere. It never throws; the next call
   * retries failed claims.
   */
  async afterRestore(): Promise<void> {
    const { host, records, running } = this.#options;
    const claim = async (record: VmRecord) => {
      const startedAt = running.claimOf(record.id);
      if (startedAt === undefined || record.view.vm.host === host) return;
      if (await this.claim(record, startedAt)) running.endClaim(record.id);
    };
    await Promise.all(records.all.map(claim));
  }

  /**
   * Reports the guests that have returned without the service, for example by force, to a host on which the pool already places their VMs.
   * They need no claim, but their records keep `hasDeparted` until the service has allowed a start, so they could not start from the cache.
   * It never throws; the next call retries failed requests.
   */
  async afterReturn(): Promise<void> {
    const { host, records, running, starts } = this.#options;
    const returned = records.all.filter(({ hasDeparted, view }) => hasDeparted && isHome(view, host));
    const guests = returned.flatMap((record) => running.confirmed(record) ?? []);
    await Promise.allSettled(guests.map((guest) => starts.readmit(guest)));
  }

  /**
   * Claims one VM. It never throws.
   *
   * @param startedAt milliseconds since 1970
   * @returns false if the claim must be repeated, for example because the hypervisor or the service has not answered
   */
  async claim(record: VmRecord, startedAt: number): Promise<boolean> {
    const { hosts, host, running, starts, log } = this.#options;
    // A VM that started with a peer's addresses is not claimed, because the hypervisor's own files decide which host it belongs to.
    if (record.state !== 'running' || record.isBorrowed) return true;
    const guest = running.confirmed(record);
    if (!guest) return false;
    try {
      if ((await hosts.getVm(host, record.id)).vm.host === host) return true;
      await starts.claim(guest, startedAt);
      log.info(`VM ${record.id} runs here, and has got its addresses from its former host`);
      return true;
    } catch (error) {
      if (error instanceof ApiError) return refusesStart(error);
      return !(error instanceof Unreachable || (error instanceof PoolError && error.code === 'store_unavailable'));
    }
  }
}
