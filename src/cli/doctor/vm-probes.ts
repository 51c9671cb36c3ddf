// Probes the addresses of a guest and of its gateway. The results reveal faults that ippool has no specific check for.
import { ProxmoxFiles } from '../../features/hypervisors/agent/proxmox/cluster.ts';
import type { HypervisorName } from '../../features/hypervisors/agent/settings.ts';
import { ask } from '../../features/hypervisors/agent/wire/ask.ts';
import { attachmentTo } from '../../features/hypervisors/agent/wire/probe.ts';
import type { Vm } from '../../client/client.ts';
import { isIn } from '../../features/hypervisors/dnsmasq/datagrams.ts';
import { readOwnAddresses } from '../../base/linux/own-addresses.ts';
import { parseCidr } from '../../base/net/cidr.ts';
import { foldVm } from '../../base/uuid.ts';
import { shellWord } from '../../base/shell-quote.ts';
import { Libvirtd } from '../setup/libvirt/libvirtd.ts';
import type { Programs } from '../setup/programs.ts';

export interface VmProbe {
  readonly target: 'guest' | 'gateway';
  readonly ip: string;
  /** `taken` means that another device answers at the guest's address, and `skipped` that this host cannot probe it, or need not. */
  readonly result: 'answered' | 'silent' | 'paused' | 'taken' | 'skipped';
  /** The MAC that has answered. */
  readonly mac: string | null;
  readonly text: string;
  readonly remedy: string | null;
}

interface ServedNetwork {
  readonly cidr: string;
  readonly vrf: string;
  readonly bridge: string | undefined;
}

type Target = Pick<VmProbe, 'target' | 'ip'> & { readonly hasMac?: boolean };

/** Probes the VM's addresses in the networks that the agent serves, and their gateways. */
export async function probeVm(
  vm: Vm,
  networks: readonly ServedNetwork[],
  hypervisor: HypervisorName,
  programs: Programs,
): Promise<VmProbe[]> {
  const probes = (await Promise.all(networks.map((network) => probeNetwork(vm, network)))).flat();
  const guest = probes.filter(({ target }) => target === 'guest');
  if (guest.length === 0 || guest.some(({ result }) => result === 'answered')) return probes;
  const resume = await resumeCommandOf(vm, hypervisor, programs).catch(() => undefined);
  if (resume === undefined) return probes;
  const paused = { result: 'paused', remedy: `To let it continue, run ${resume}` } as const;
  return probes.map((each) =>
    guest.includes(each) && each.result !== 'taken'
      ? { ...each, ...paused, text: `${each.text}. The guest is paused` }
      : each,
  );
}

async function probeNetwork(vm: Vm, { cidr: network, vrf, bridge }: ServedNetwork): Promise<VmProbe[]> {
  const cidr = parseCidr(network);
  const own = readOwnAddresses();
  // Skip floating addresses, which may have moved to another VM, and ranges, which need not be in use.
  const addresses = vm.nics
    .flatMap(({ mac, addresses }) => addresses.map((address) => ({ ...address, hasMac: mac !== null })))
    .filter((each) => each.network === network && each.vrf === vrf && !each.floating && each.end_ip === undefined);
  if (!cidr || addresses.length === 0) return [];

  const gateways = new Set(
    addresses.flatMap(({ gateway }) => (gateway !== null && isIn(cidr, gateway) ? gateway : [])),
  );
  const targets = [
    ...addresses.map(({ ip, hasMac }): Target => ({ target: 'guest', ip, hasMac })),
    ...Array.from(gateways, (ip): Target => ({ target: 'gateway', ip })),
  ];

  const isOwn = ({ ip }: Target) => own.some((address) => address.ip === ip);
  const skipAll = (reason: string) => targets.map((each) => skipped(each, `Cannot ask for ${each.ip}: ${reason}`));
  const from = attachmentTo(cidr, own, bridge);
  if (!from) return skipAll(`${bridge ?? 'this host'} has no address in ${network}`);

  try {
    const answers = await ask(from, [...new Set(targets.filter((each) => !isOwn(each)).map(({ ip }) => ip))]);
    return targets.map((each) =>
      isOwn(each)
        ? skipped(each, `${each.ip} is this host`)
        : describe(vm, each, answers.get(each.ip), from.devices[0] ?? ''),
    );
  } catch (error) {
    return skipAll((error as Error).message);
  }
}

function describe(vm: Vm, asked: Target, mac: string | null | undefined, device: string): VmProbe {
  const { target, ip, hasMac } = asked;
  if (mac === undefined) {
    return skipped(asked, `Cannot ask for ${ip}: its entry in the neighbor table is static, or the table is full`);
  }
  if (mac === null) {
    const remedy =
      target === 'guest'
        ? "Check that the link of its NIC is up in the hypervisor, and use the guest's console to check its addresses"
        : `Check that the gateway is up, and that ${device} still has its uplink: ip link show master ${shellWord(device)}`;
    return { target, ip, result: 'silent', mac, text: `${ip} does not answer on ${device}`, remedy };
  }
  // Accept any MAC of the VM, because Linux answers for all its addresses on each of its NICs.
  if (hasMac && !vm.nics.some((nic) => nic.mac === mac)) {
    const text = `Another device (${mac}) answers at ${ip} on ${device}`;
    return { target, ip, result: 'taken', mac, text, remedy: 'Give that device or the VM another address' };
  }
  return { target, ip, result: 'answered', mac, text: `${ip} answers on ${device}, from ${mac}`, remedy: null };
}

function skipped({ target, ip }: Target, text: string): VmProbe {
  return { target, ip, result: 'skipped', mac: null, text, remedy: null };
}

/** Returns the command that resumes the guest, or undefined unless the hypervisor reports it as paused. */
async function resumeCommandOf(vm: Vm, hypervisor: HypervisorName, programs: Programs): Promise<string | undefined> {
  if (hypervisor === 'libvirt') {
    const name = await new Libvirtd(programs).nameIfPaused(foldVm(vm.linked_uuid ?? vm.vm_id));
    return name === undefined ? undefined : `virsh resume ${shellWord(name)}`;
  }
  const { vms, node } = await new ProxmoxFiles().cluster();
  const local = vms.filter((each) => each.kind === 'VM' && each.node === node);
  const { vmid } = local.find(({ macs }) => vm.nics.some(({ mac }) => macs.includes(mac ?? ''))) ?? {};
  if (vmid === undefined) return undefined;
  const { stdout } = await programs.attempt('qm', 'status', vmid, '--verbose');
  return /^qmpstatus: paused$/m.test(stdout) ? `qm resume ${vmid}` : undefined;
}
