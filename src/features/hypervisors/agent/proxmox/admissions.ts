import { ApiError } from '../../../../client/client.ts';
import { familyOf } from '../../guest/settings.ts';
import type { Agent } from '../agent.ts';
import { hasNic } from '../hooks/nics.ts';
import { refusalOf } from '../hooks/refusal.ts';
import { hasStartedBefore } from '../record.ts';
import type { ProxmoxCluster } from './cluster.ts';
import { type BoundNic, callsHook } from './config.ts';
import type { ProxmoxGuest } from './guests.ts';
import type { ProxmoxHookCalls } from './hook-calls.ts';
import { leavesWantedAddress, unallocatedIps, withStaticAddresses } from './static-addresses.ts';

/**
 * The request that a guest needs. `start` gets all its addresses on this node, `attach` gets addresses for new NICs, and `force` is a start
 * that `ippool force` has allowed.
 */
type Need = 'start' | 'attach' | 'force';

/** Serves the guests of this node for which no hook has requested addresses, such as guests without the hookscript. */
export class Admissions {
  readonly #agent: Agent;
  readonly #hooks: ProxmoxHookCalls;

  constructor(agent: Agent, hooks: ProxmoxHookCalls) {
    this.#agent = agent;
    this.#hooks = hooks;
  }

  needOf(guest: ProxmoxGuest, isRunning: boolean): Need | undefined {
    if (isRunning) return this.#needOfRunning(guest);
    return this.#needsPreparation(guest) ? 'start' : undefined;
  }

  /** Serves a guest, and leaves it recorded as running. @throws Error with the reason why the guest is not served */
  async admit(guest: ProxmoxGuest, cluster: ProxmoxCluster, need: Need): Promise<void> {
    try {
      await this.#serve(guest, cluster, need);
    } catch (error) {
      // This error blocks no start, so there is usually nothing to force. Recommend `ippool force` only if the guest's addresses belong to
      // another host.
      const canForce = error instanceof ApiError && error.code === 'host_mismatch';
      throw refusalOf(error, { vm: canForce ? guest.config.vmid : undefined, remove: 'destroy' });
    }
  }

  async #serve(guest: ProxmoxGuest, cluster: ProxmoxCluster, need: Need): Promise<void> {
    const hooks = this.#hooks;
    if (need === 'force') {
      await hooks.preStart(guest, cluster);
      return hooks.settle(guest);
    }

    hooks.refuseCopy(guest, cluster);
    // Fail at once while the service is unreachable, because waiting for it would delay the guests that can be served without it.
    if (
      !this.#agent.isConnected &&
      (need === 'attach' || !(await hooks.takeovers.loanFor(guest.id, guest.config, cluster)))
    ) {
      throw new Error('It gets its addresses when the agent reaches the service again');
    }

    // If a NIC is switching to a static address, and another guest is configured with its current one, release the current one first.
    // Clones get addresses before their creator configures static ones, so two clones could otherwise each wait for the other's address.
    for (const nic of guest.nics) {
      if (this.#agent.isConnected && leavesWantedAddress(hooks.guests, guest, nic)) {
        await this.#agent.vms.removeNic(guest.id, nic.mac);
      }
    }

    const start = (wanted: ProxmoxGuest) => hooks.start(wanted, cluster, { isUnseen: true });
    const attach = (wanted: ProxmoxGuest) =>
      this.#agent.starts.addNic(wanted).catch((error: unknown) => {
        // A clone may have got the MAC or the address of a declared VM just before its start. Only a start tells the service that the
        // former NICs are gone, which lets that VM's addresses replace theirs.
        const isTaken = error instanceof ApiError && ['mac_taken', 'address_taken'].includes(error.code);
        if (!isTaken || wanted.nics.length < guest.nics.length) throw error;
        return start(wanted);
      });
    if (need === 'start') await withStaticAddresses(hooks.guests, guest, start);
    else await withStaticAddresses(hooks.guests, { ...guest, nics: this.#newNicsOf(guest) }, attach);
  }

  #needOfRunning(guest: ProxmoxGuest): Need | undefined {
    const { records, gate, settings } = this.#agent;
    const { config } = guest;
    const record = records.find(guest.id);
    // Leave a migrating guest alone, because the target node may already have taken over its addresses.
    if (config.options.lock === 'migrate') return undefined;
    if (config.options.hookscript === undefined && gate.isForced(config.vmid)) return 'force';
    if (!record || (records.attempts.has(guest.id) && record.dhcp.length === 0)) return 'start';
    const { view, dhcp, hasDeparted, isBorrowed } = record;
    const isSettled = !isBorrowed && view.awaited === undefined && view.vm.migrating_to === null;
    // A guest that a user has deleted in the pool names no host either, but must keep its held addresses until it stops. It is recognized
    // by having DHCP entries but no epoch.
    const isElsewhere = view.vm.host !== settings.host && (hasStartedBefore(view) || dhcp.length === 0);
    if (isSettled && (settings.all_guests || !callsHook(config)) && (hasDeparted || isElsewhere)) return 'start';
    if (this.#newNicsOf(guest).length > 0) return 'attach';
    return isSettled && !callsHook(config) && view.vm.nics.length > 0 && this.#lacksAddress(guest)
      ? 'start'
      : undefined;
  }

  /** Whether a stopped guest should get its addresses in advance, because no hook will make its start wait for them. */
  #needsPreparation(guest: ProxmoxGuest): boolean {
    const { records, settings, isConnected } = this.#agent;
    const { id, config, twins } = guest;
    const record = records.find(id);
    if (!isConnected || config.options.lock !== undefined || record?.view.awaited !== undefined) return false;
    // Ignore `hasDeparted` for a guest with twins (see guests.ts), because a twin on another node causes that flag after each stop.
    const isHere = record?.view.vm.host === settings.host && (!record.hasDeparted || twins.length > 0);
    if (settings.all_guests) return !isHere || this.#newNicsOf(guest).length > 0 || this.#lacksAddress(guest);
    return !isHere && !callsHook(config) && this.#hooks.guests.isOffered(id);
  }

  #newNicsOf({ id, nics }: ProxmoxGuest): BoundNic[] {
    const served = this.#agent.vms.get(id)?.nics ?? [];
    return nics.filter((nic) => !hasNic(served, nic));
  }

  /** Whether a guest's configuration asks for a static address that it does not have, or for DHCP in a family in which it has none. */
  #lacksAddress(guest: ProxmoxGuest): boolean {
    const { guests } = this.#hooks;
    return guest.nics.some((nic) => {
      const offered = (nic.networks ?? guests.networksOf(nic.binding)).map(familyOf);
      const own = guests.addressesOf(guest.id, nic.mac).map(familyOf);
      const lacksFamily = nic.dhcpFamilies.some((family) => offered.includes(family) && !own.includes(family));
      return lacksFamily || unallocatedIps(guests, guest, nic).length > 0;
    });
  }
}
