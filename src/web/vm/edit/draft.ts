import type { ListedNetwork, Vm } from '../../../client/client.ts';

type Nic = Vm['nics'][number];
type Address = Nic['addresses'][number];

/** The contents of the dialog that edits a VM. An empty string means that a value is not set. */
export interface VmDraft {
  readonly id: string;
  readonly hostname: string;
  readonly description: string;
  readonly host: string;
  /** The aliases, separated by commas or spaces. */
  readonly aliases: string;
  readonly ptr: string;
  readonly nics: readonly NicDraft[];
}

export interface NicDraft {
  readonly name: string;
  readonly mac: string;
  readonly isPrimary: boolean;
  readonly addresses: readonly AddressDraft[];
  /** The NIC as it is stored. It is absent for a new NIC. */
  readonly current?: Nic;
}

export interface AddressDraft {
  readonly network: string;
  readonly ip: string;
  /** Whether this address's gateway is preferred to the other gateways of the primary NIC. */
  readonly isPreferred: boolean;
  /** The address as it is stored. It is absent for a new address. */
  readonly current?: Address;
}

export const NEW_ADDRESS = { network: '', ip: '', isPreferred: false } as const;

export const vmAddressesOf = ({ nics }: Vm): Address[] => nics.flatMap(({ addresses }) => addresses);

/**
 * Whether a VM can be declared again (with PUT) without changing its NICs. A declaration would give a name to the unnamed NIC that a hook
 * or an import has created, close the gaps between the positions of an agent's NICs, and refuse two NICs with the same name.
 */
export function isDeclarable(vm: Vm): boolean {
  const nics = vm.nics.filter(({ addresses }) => addresses.some(({ declared }) => declared));
  const names = new Set(nics.map(({ name }) => name));
  return nics.length > 0 && names.size === nics.length && nics.every(({ position }) => position === undefined);
}

/** Ranges and floating addresses cannot be replaced. */
export const isPlain = ({ end_ip, floating }: Address): boolean => end_ip === undefined && !floating;

/**
 * Creates the draft for a VM, or for a new VM if `vm` is undefined. The draft of a declarable VM has exactly its declared addresses,
 * because a declaration would release any that is left out, and take over any other that is included.
 */
export function draftOf(vm: Vm | undefined): VmDraft {
  const isShown = vm && isDeclarable(vm) ? ({ declared }: Address) => declared : isPlain;
  const nics = vm?.nics.map((nic) => ({
    name: nic.name,
    mac: nic.mac ?? '',
    isPrimary: nic.primary === true,
    addresses: nic.addresses.filter(isShown).map((current) => ({
      network: current.network_id,
      ip: current.ip,
      isPreferred: preferredOf(nic).includes(current),
      current,
    })),
    current: nic,
  }));
  return {
    id: vm?.vm_id ?? '',
    hostname: vm?.hostname ?? '',
    description: vm?.description ?? '',
    host: vm?.host ?? '',
    aliases: vm?.aliases?.join(', ') ?? '',
    ptr: vm?.ptr ?? '',
    nics: nics?.filter(({ addresses }) => addresses.length > 0) ?? [newNic([])],
  };
}

/**
 * Returns the addresses of a NIC whose gateways a user has marked as preferred. If all declared addresses of the NIC are primary, none
 * counts as preferred.
 */
export function preferredOf(nic: Nic | undefined): Address[] {
  const all = nic?.addresses.filter(({ declared }) => declared) ?? [];
  const marked = all.filter(({ primary, gateway }) => primary === true && gateway !== null);
  return all.every(({ primary }) => primary) ? [] : marked;
}

/** Returns a new NIC with the first unused name of the form `ethN`. */
export function newNic(others: readonly { readonly name: string }[]): NicDraft {
  const names = new Set(others.map(({ name }) => name));
  let number = 0;
  while (names.has(`eth${number}`)) number++;
  return { name: `eth${number}`, mac: '', isPrimary: false, addresses: [NEW_ADDRESS] };
}

/**
 * Chooses the network of a row. The first row of a new NIC brings the other network of its VLAN along, so that the NIC gets both IPv4 and
 * IPv6, unless the user has filled in further rows.
 */
export function withNetwork(
  nic: NicDraft,
  row: AddressDraft,
  network: string,
  networks: readonly ListedNetwork[],
): NicDraft {
  const [first, ...others] = nic.addresses;
  const chosen = { ...row, network };
  const suggested = otherFamilyOf(row.network, networks);
  if (nic.current || row !== first || others.some((each) => each.network !== suggested || each.ip !== '')) {
    return { ...nic, addresses: nic.addresses.map((each) => (each === row ? chosen : each)) };
  }
  const otherFamily = otherFamilyOf(network, networks);
  return {
    ...nic,
    addresses: otherFamily === undefined ? [chosen] : [chosen, { ...NEW_ADDRESS, network: otherFamily }],
  };
}

/** The ID of the only network of the other address family in the same VLAN. Other places may reuse a VLAN's number. */
function otherFamilyOf(id: string, networks: readonly ListedNetwork[]): string | undefined {
  const own = networks.find((each) => each.id === id);
  if (own?.vlan === undefined) return undefined;
  const candidates = networks.filter(
    (each) =>
      (['vlan', 'vrf', 'site', 'region', 'account'] as const).every((name) => each[name] === own[name]) &&
      each.cidr.includes(':') !== own.cidr.includes(':'),
  );
  return candidates.length === 1 ? candidates[0]?.id : undefined;
}

/** The existing addresses in a draft. */
export function currentIn({ nics }: VmDraft): Address[] {
  return nics.flatMap(({ addresses }) => addresses.flatMap(({ current }) => current ?? []));
}

/** The addresses that were typed for a NIC, and that it does not have yet. */
export function newIpsOf({ addresses }: NicDraft): string[] {
  return addresses.flatMap(({ ip, current }) => (ip === '' || ip === current?.ip ? [] : ip));
}

/** Returns the existing addresses that the user has overwritten with another address. */
export function replacedIn({ nics }: VmDraft): Address[] {
  return nics.flatMap(({ addresses }) =>
    addresses.flatMap(({ ip, current }) => (current && ip !== current.ip ? current : [])),
  );
}

/** The addresses of a VM whose rows were removed. */
export function removedIn(draft: VmDraft, vm: Vm | undefined): Address[] {
  const kept = currentIn(draft);
  return currentIn(draftOf(vm)).filter((each) => !kept.includes(each));
}

/**
 * Pairs each new row with a removed address in the same network. A NIC has one address in each network, so the new row replaces that
 * address.
 */
export function withPairedRows(nic: NicDraft): NicDraft {
  const removed = new Set(nic.current?.addresses.filter(({ declared }) => declared));
  for (const { current } of nic.addresses) if (current) removed.delete(current);
  const addresses = nic.addresses.map((row) => {
    const current = [...removed].find(({ network_id }) => network_id === row.network);
    if (row.current || !current) return row;
    removed.delete(current);
    return { ...row, current };
  });
  return { ...nic, addresses };
}
