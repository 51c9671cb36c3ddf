import { ApiError, type Client, type Host, type Vm } from '../../client/client.ts';

type Place = Pick<Vm, 'host' | 'migrating_to'>;

/** The risks for which the service refuses a move without `force`. That flag overrides all at once, so the user must confirm each one. */
export interface Risks {
  /** The hypervisors that may still run the VM. */
  readonly rivals: readonly string[];
  /** The target hypervisor, if it has no agent while the VM's current hypervisor has one. */
  readonly unknown?: string | undefined;
}

export const NO_RISKS: Risks = { rivals: [] };

export const needsForce = ({ rivals, unknown }: Risks): boolean => rivals.length > 0 || unknown !== undefined;

/** @param target the new hypervisor, or an empty string if none is chosen yet */
export function risksOf(hosts: readonly Host[], { host, migrating_to }: Place, target: string): Risks {
  if (target === '') return NO_RISKS;
  const named = (name: string | null) => hosts.find((each) => each.name === name);
  return {
    rivals: [host, migrating_to]
      .filter((name) => name !== null)
      .filter((name) => name !== target && named(name)?.status !== 'dead'),
    unknown: named(host) && !named(target) ? target : undefined,
  };
}

/**
 * Throws if a VM may be running on a hypervisor that the user has not confirmed. Since the confirmation, a migration may have begun,
 * or a dead hypervisor may have returned.
 */
export async function refuseUnconfirmed(
  client: Client,
  vms: Iterable<Vm> | AsyncIterable<Vm>,
  target: string,
  confirmed: Risks,
): Promise<void> {
  const hosts = await client.hosts.list().catch((error: unknown) => {
    if (error instanceof ApiError && error.code === 'forbidden') return [];
    throw error;
  });
  for await (const vm of vms) {
    const rival = risksOf(hosts, vm, target).rivals.find((name) => !confirmed.rivals.includes(name));
    if (rival !== undefined) {
      throw new Error(
        `Nothing was changed: ${vm.vm_id} may be running on ${rival}. Cancel, and press Move on the page of that VM`,
      );
    }
  }
}
