// The jobs of libvirt on one host. The order of their hooks is described in src/features/hypervisors/agent/libvirt/hook-calls.ts. Each returns its outcome.
import { Guest } from '../guest.ts';
import type { Nic } from '../profile.ts';
import { type Domain, domainXml, type Image, portXml, type Qemu, type Snapshot } from './domain.ts';
import { type Daemon, Refused } from './libvirt.ts';

/** Runs the hooks before a new process. @throws Refused, after `release` */
export async function prepare(daemon: Daemon, domain: Domain, qemu: Qemu): Promise<void> {
  const { vm } = domain;
  domain.qemu = qemu;
  try {
    await daemon.hook(domain, 'prepare', domainXml(vm, qemu.nics, qemu.ticket));
    for (const nic of qemu.nics) if (!nic.network.isBridge) await daemon.hook(domain, 'port-created', portXml(vm, nic));
    const { kernel } = daemon;
    if (kernel) {
      await daemon.hook(
        domain,
        'start',
        domainXml(vm, qemu.nics, qemu.ticket, (nic) => kernel.addTap(qemu, nic)),
      );
    }
  } catch (error) {
    if (error instanceof Refused) await daemon.stop(domain, 'unknown');
    throw error;
  }
  await daemon.work(300);
}

/** Lets a guest run in a prepared process. Save files of earlier guests are never used again; see ../exceptions.ts. */
export function occupy(domain: Domain, guest: Guest): void {
  Object.assign(domain.qemu!, { phase: 'running', nics: guest.nics, guest });
  domain.announcedAt = -Infinity;
  domain.file = undefined;
  domain.wasSaved = false;
}

async function launch(daemon: Daemon, domain: Domain, image: Image): Promise<string> {
  const { guest, ticket } = image;
  await prepare(daemon, domain, { phase: 'starting', nics: guest.nics, ticket });
  daemon.started(domain);
  occupy(domain, guest.copy());
  // A managed save outlives a revert, and the restore of another file.
  if (image === domain.managed) domain.managed = undefined;
  daemon.emit(domain, 'Resumed', 'Unpaused');
  daemon.emit(domain, 'Started', 'Booted');
  return 'done';
}

/** `virsh start`, or `virsh create` for a domain without a definition. */
export function start(daemon: Daemon, domain: Domain): Promise<string> {
  const { vm, managed, persistent = vm.nics } = domain;
  if (managed) return restore(daemon, domain, managed);
  return launch(daemon, domain, { guest: new Guest(vm, persistent), ticket: undefined, offered: [] });
}

/** A start in which QEMU fails after the hooks have agreed. */
export async function failToStart(daemon: Daemon, domain: Domain): Promise<string> {
  await prepare(daemon, domain, { phase: 'starting', nics: domain.persistent ?? domain.vm.nics, ticket: undefined });
  await daemon.stop(domain, 'unknown');
  return 'done';
}

export async function restore(daemon: Daemon, domain: Domain, image: Image): Promise<string> {
  await daemon.hook(domain, 'restore', domainXml(domain.vm, image.guest.nics, image.ticket));
  await daemon.work(100);
  return launch(daemon, domain, image);
}

export async function stop(daemon: Daemon, domain: Domain): Promise<string> {
  await daemon.stop(domain, 'ended', 'Destroyed');
  return 'done';
}

export async function save(daemon: Daemon, domain: Domain, where: 'managed' | 'file'): Promise<string> {
  const { guest, ticket } = domain.qemu!;
  daemon.emit(domain, 'Suspended', 'Paused');
  await daemon.work(500);
  Object.assign(domain, { [where]: daemon.imageOf(guest!, ticket), wasSaved: true, wasEverSaved: true });
  await daemon.stop(domain, 'saved', 'Saved');
  return 'done';
}

export async function takeSnapshot(daemon: Daemon, domain: Domain, name: string, created: string): Promise<string> {
  const { guest, ticket } = domain.qemu!;
  const wasPaused = guest!.isPaused;
  if (!wasPaused) daemon.emit(domain, 'Suspended', 'Paused');
  await daemon.work(300);
  // libvirt stores the metadata after the guest has resumed, and sends no event for it.
  domain.snapshots.push({ name, created, ...daemon.imageOf(guest!, ticket), persistent: domain.persistent! });
  if (!wasPaused) daemon.emit(domain, 'Resumed', 'Unpaused');
  return 'done';
}

/** @param onStopped is called between the stop of a running guest and the start of the snapshot */
export async function revert(
  daemon: Daemon,
  domain: Domain,
  snapshot: Snapshot,
  onStopped: () => void,
): Promise<string> {
  if (domain.qemu) {
    await daemon.stop(domain, 'unknown', 'Snapshot');
    onStopped();
  }
  domain.persistent = snapshot.persistent;
  try {
    return await launch(daemon, domain, snapshot);
  } catch (error) {
    if (error instanceof Refused) daemon.emit(domain, 'Started', 'Snapshot');
    throw error;
  }
}

export function define(daemon: Daemon, domain: Domain, nics: readonly Nic[]): string {
  if (!domain.isListed) domain.reason = 'unknown';
  domain.persistent = nics;
  daemon.emit(domain, 'Defined', 'Added');
  return 'done';
}

/** With `--managed-save --snapshots-metadata`. A running domain becomes transient. */
export function undefine(daemon: Daemon, domain: Domain): string {
  daemon.emit(domain, 'Undefined', 'Removed');
  return undefineSilently(domain);
}

/** As the source of `migrate --undefinesource` does. */
export function undefineSilently(domain: Domain): string {
  Object.assign(domain, { persistent: undefined, managed: undefined, snapshots: [], wasSaved: false });
  return 'done';
}

/** Plugs a NIC into a running domain. */
export async function plug(daemon: Daemon, domain: Domain, nic: Nic): Promise<string> {
  if (!nic.network.isBridge) await daemon.hook(domain, 'port-created', portXml(domain.vm, nic));
  await daemon.work(200);
  const qemu = domain.qemu!;
  daemon.kernel?.addTap(qemu, nic);
  qemu.guest!.leases.set(nic, undefined);
  if (nic.network.isBridge) qemu.pluggedAt = daemon.now;
  qemu.nics = qemu.guest!.nics;
  daemon.emit(domain, 'device-added');
  return 'done';
}

export async function unplug(daemon: Daemon, domain: Domain, nic: Nic): Promise<string> {
  await daemon.work(200);
  const qemu = domain.qemu!;
  qemu.guest!.leases.delete(nic);
  qemu.nics = qemu.guest!.nics;
  daemon.emit(domain, 'device-removed');
  return 'done';
}
