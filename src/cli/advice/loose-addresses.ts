// An address that `allocate` adds to a VM inherits nothing from the VM's NICs, and a declaration leaves the addresses that it does not list
// alone. The service does not check a plain allocation, so that it stays cheap. These warnings therefore come from the command line.
import type { NetworkAllocation, Vm } from '../../client/client.ts';
import { newNicName } from '../../core/pool/owner/nic-name.ts';
import type { Context } from '../command.ts';
import { mayBeSeveralVms } from '../find/find-vm.ts';
import { commandLine, connectionFlagsOf } from './command-line.ts';

/** The maximum number of a VM's addresses that are read. */
const MAX_ADDRESSES = 1000;

type Nic = Vm['nics'][number];
type Address = Pick<NetworkAllocation, 'ip' | 'vrf' | 'network_id' | 'floating' | 'end_ip'>;

/** A NIC of an advised declaration. */
interface AdvisedNic {
  readonly name: string;
  readonly addresses: readonly Address[];
  /** A NIC with a new name keeps its addresses only if the declaration names them. */
  readonly isRenamed?: boolean;
}

/** Warns if `allocate` has given a VM an address that DHCP, DNS, or the guest's configuration cannot use. */
export async function warnOfLooseAddresses(context: Context, allocated: readonly NetworkAllocation[]): Promise<void> {
  const fixed = allocated.filter(isFixed);
  const [first] = fixed;
  if (!first?.vm_id) return;

  // The command has done its work, so it must not fail for the sake of a warning.
  const vm = await (await context.client()).vms.get(first.vm_id, { vrf: first.vrf }).catch(() => undefined);
  if (!vm) return;
  if (first.nic === '' && hasUnnamedNicBehind(vm)) await warnOfUnnamedNic(context, vm);
  else for (const allocation of fixed) warnOfBareAddress(context, vm, allocation);
}

/** Warns if a NIC's only address of a family lacks the MAC or the host name, which `vm show` prints beside it. */
function warnOfBareAddress(context: Context, vm: Vm, allocation: NetworkAllocation): void {
  const { id, ip } = allocation;
  const nic = vm.nics.find(({ addresses }) => addresses.some(({ allocation_id }) => allocation_id === id));
  const others = nic?.addresses.filter(({ allocation_id }) => allocation_id !== id) ?? [];
  if (others.length === 0 || others.some((other) => isSameFamily(other, allocation))) return;

  const mac = allocation.mac ? undefined : (nic?.mac ?? undefined);
  const hostname = allocation.hostname ? undefined : (vm.hostname ?? undefined);
  const lacking = [
    mac && "DHCP, because it lacks the NIC's MAC",
    hostname && "DNS record, because it lacks the VM's name",
  ];
  const text = lacking.filter(Boolean).join(', and no ');
  if (text === '') return;
  const flags = { mac, hostname, ...placeFlagsOf(context, allocation) };
  context.out.warn(
    `${ip} gets no ${text}. To change that, run: ${commandLine('allocation edit', { operands: [ip], flags })}`,
  );
}

/** Warns if an address without a NIC name stands beside the declared NICs, and advises a declaration that keeps all addresses. */
export async function warnOfUnnamedNic(context: Context, vm: Vm): Promise<void> {
  if (!hasUnnamedNicBehind(vm)) return;
  const all = await allocationsOf(context, vm.vm_id).catch(() => []);
  const loose = all.filter((each) => each.nic === '' && isFixed(each));
  const [address] = loose;
  if (!address) return;

  const isOldest = all.every((each) => each.nic === '' || each.allocated_at >= address.allocated_at);
  const nics = nicsWith(vm, loose, isOldest).map(nicFlagOf);
  const flags = placeFlagsOf(context, address);
  const ips = loose.map(({ ip }) => ip);
  const listed = ips.join(' or ');
  context.out.warn(
    `No declared NIC of ${vm.vm_id} has ${listed}, so vm config may fail or be wrong. ` +
      `If the guest does not need ${listed}, run: ${commandLine('release', { operands: ips, flags })}. ` +
      `To keep all addresses, run: ${commandLine('vm set', { operands: [vm.vm_id, ...nics, '--only'], flags })}`,
  );
}

/** Returns the declared NICs with the loose addresses added: as the first NIC, as the first NIC's other family, or as the last NIC. */
function nicsWith({ nics }: Vm, loose: readonly NetworkAllocation[], isOldest: boolean): AdvisedNic[] {
  const declared = nics
    .filter(isDeclared)
    .map(({ name, addresses }) => ({ name, addresses: addresses.filter((each) => each.declared) }));
  const isTaken = (name: string) => nics.some((nic) => nic.name === name);
  if (isOldest && !isTaken('eth0')) return [{ name: 'eth0', addresses: loose }, ...declared];

  const [first, ...others] = declared;
  if (first && loose.every((each) => !each.mac && !first.addresses.some((other) => isSameFamily(each, other)))) {
    return [{ ...first, addresses: [...first.addresses, ...loose] }, ...others];
  }

  const freeName = newNicName((name) => name === 'eth0' || isTaken(name));
  if (!isOldest || !declared.some(({ name }) => name === 'eth0')) {
    return [...declared, { name: freeName, addresses: loose }];
  }
  const moved = declared.map((nic) => (nic.name === 'eth0' ? { ...nic, name: freeName, isRenamed: true } : nic));
  return [{ name: 'eth0', addresses: loose }, ...moved];
}

function nicFlagOf({ name, addresses, isRenamed }: AdvisedNic): string {
  const ips = isRenamed ? addresses.map(({ ip }) => `ip=${ip}`) : [];
  return [`--nic=${name}`, ...addresses.map(({ network_id }) => `network=${network_id}`), ...ips].join();
}

function hasUnnamedNicBehind({ nics: [first, ...others] }: Vm): boolean {
  return first !== undefined && isDeclared(first) && others.some((nic) => nic.name === '' && !isDeclared(nic));
}

/** Returns nothing if the ID stands for several VMs, because no declaration can have the addresses of them all. */
async function allocationsOf({ input, client }: Context, vm_id: string): Promise<readonly NetworkAllocation[]> {
  const service = await client();
  const vrf = input.text('vrf');
  return (await mayBeSeveralVms(service, vm_id, vrf))
    ? []
    : (await service.allocations.page({ vm_id, vrf }, { limit: MAX_ADDRESSES })).rows;
}

function placeFlagsOf({ input }: Context, { vrf }: Address): Context['input']['flags'] {
  return { vrf, ...connectionFlagsOf(input) };
}

function isDeclared({ addresses }: Nic): boolean {
  return addresses.some(({ declared }) => declared);
}

function isFixed({ floating, end_ip }: Address): boolean {
  return !floating && end_ip === undefined;
}

function isSameFamily(a: Address, b: Address): boolean {
  return a.ip.includes(':') === b.ip.includes(':');
}
