import { useEffect, useState } from 'preact/hooks';
import type { Client, Network, NetworkAllocation, NetworkMap } from '../../client/client.ts';
import { describeReserved } from '../../base/set-aside.ts';
import { take } from '../lists.ts';
import { allocationNameOf } from '../allocations/name.tsx';
import { readableId } from '../vms/vm-link.tsx';

/** How long the pointer must rest on a cell before its addresses are looked up, in milliseconds. */
const PAUSE_MS = 120;
/** The maximum number of owners that are listed by name. */
const NAMED = 3;

interface AboutProps {
  readonly client: Client;
  readonly network: Network;
  /** The addresses are looked up again whenever this map is reloaded, because they may have changed. */
  readonly map: NetworkMap;
  /** An address, a CIDR, or a range. */
  readonly addresses: string;
  /** Whether `addresses` is a single address. */
  readonly isExact: boolean;
}

/** Shows who uses the given addresses, or why they cannot be allocated. */
export function AboutAddresses({ client, network: { id }, map, addresses, isExact }: AboutProps) {
  const [found, setFound] = useState({ of: '', text: '' });
  useEffect(() => {
    let isCurrent = true;
    const timer = setTimeout(() => {
      const looked = isExact ? stateOf(client, id, addresses) : ownersIn(client, id, addresses);
      // Errors are ignored here, because the page already shows any error from loading the map.
      void looked.catch(() => '').then((text) => isCurrent && setFound({ of: addresses, text }));
    }, PAUSE_MS);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [client, id, addresses, map]);
  return <span class="text">{found.of === addresses && found.text}</span>;
}

async function stateOf(client: Client, network: string, ip: string): Promise<string> {
  const { state, reason, allocation, reservation } = await client.networks.address(network, ip);
  if (allocation) return `in use: ${nameOf(allocation)}`;
  if (reservation) return describeReserved(reservation.reason);
  return reason === null ? state : `${state === 'free' ? 'withheld' : state}: ${reason}`;
}

async function ownersIn(client: Client, network: string, within: string): Promise<string> {
  const owners = await take(client.allocations.list({ network, within }, { pageSize: NAMED + 1 }), NAMED + 1);
  if (owners.length === 0) return 'nothing is in use';
  const names = owners.slice(0, NAMED).map(nameOf).join('; ');
  return `in use: ${names}${owners.length > NAMED ? ' and others' : ''}`;
}

function nameOf(allocation: NetworkAllocation): string {
  const { vm_id, hostname } = allocation;
  if (vm_id === null) return allocationNameOf(allocation) || 'no name';
  const name = readableId(vm_id, hostname);
  return hostname === '' || hostname === name ? name : `${name}, ${hostname}`;
}
