// What the users of the hypervisors do.
import { describe } from '../checks.ts';
import type { Domain, Image } from '../libvirt/domain.ts';
import { type Daemon, job } from '../libvirt/libvirt.ts';
import * as lifecycle from '../libvirt/lifecycle.ts';
import { type End, type Migration, migrate, migrateOffline, PHASES } from '../libvirt/migration.ts';
import { UNBOUND } from '../profile.ts';
import type { Site, Spot } from '../site.ts';
import { type Action, type Step, step } from './step.ts';

type Work = (daemon: Daemon, domain: Domain) => string | Promise<string>;

export function isIdle({ machine, domain }: Spot): boolean {
  return machine.libvirt.daemon !== undefined && domain.jobs === 0 && (!domain.hidden || domain.qemu !== undefined);
}

export function virsh(spot: Spot, work: Work, remark = ''): Action {
  const { machine, domain } = spot;
  return { text: describe(spot) + remark, run: () => job([domain], async () => work(machine.libvirt.daemon!, domain)) };
}

/** As {@link virsh}, for a job that starts a guest. @param image the memory from which it resumes */
export function launch(site: Site, spot: Spot, work: Work, remark = '', image = spot.domain.managed): Action {
  const starting: Work = async (daemon, domain) => {
    site.exceptions.starts(spot);
    const nics = image?.guest.nics ?? domain.persistent ?? domain.vm.nics;
    const isForced = site.stage.time.now < (spot.machine.permits.get(domain.vm.uuid) ?? 0);
    if (isForced) site.exceptions.startsByForce(spot);
    const wasHere = isGrantedHere(site, spot);
    try {
      const outcome = await site.judge.watch({ ...spot, nics, image, isForced }, () => work(daemon, domain));
      if (isForced) site.exceptions.startsByForce(spot);
      if (image && wasHere && domain.qemu?.guest) site.exceptions.resumedAtHome(spot, image);
      site.exceptions.starts(spot);
      return outcome;
    } finally {
      if (isForced) noteLaterStart(site, spot, wasHere);
    }
  };
  return virsh(spot, starting, remark);
}

function isGrantedHere({ service }: Site, { machine, domain }: Spot): boolean {
  return service.ledger.grantsOf(domain.vm.uuid).some(({ host }) => host === machine.host);
}

/** A forced start moves its VM when the service grants it, even if libvirt then fails to run the guest. */
function noteLaterStart(site: Site, spot: Spot, wasHere: boolean): void {
  const { guests, laterStarts } = site;
  const { machine, domain } = spot;
  const hasMoved = !wasHere && isGrantedHere(site, spot);
  if (!hasMoved && !domain.qemu?.guest) return;
  for (const { domain: other } of guests) {
    if (other.vm === domain.vm && other !== domain) laterStarts.set(other.qemu!, machine.host);
  }
}

/** Undefined if libvirt would refuse that now. */
export function resume(site: Site, spot: Spot, image: Image): Action | undefined {
  const { qemu, snapshots } = spot.domain;
  const snapshot = snapshots.find((each) => each === image);
  if (!isIdle(spot) || spot.domain.hidden || (!snapshot && qemu)) return undefined;
  if (!snapshot) return launch(site, spot, (daemon, domain) => lifecycle.restore(daemon, domain, image), '', image);
  return launch(
    site,
    spot,
    (daemon, domain) => lifecycle.revert(daemon, domain, snapshot, () => site.observe()),
    ` to ${snapshot.name}`,
    image,
  );
}

const where = (test: (domain: Domain, site: Site) => unknown) => (site: Site) =>
  site.spots.filter((spot) => isIdle(spot) && test(spot.domain, site));
const runsSomewhere = ({ vm }: Domain, { spots }: Site) => spots.some(({ domain }) => domain.vm === vm && domain.qemu);
export const isStartable = ({ qemu, persistent, vm }: Domain) => !qemu && (persistent !== undefined || vm.isTransient);
const running = where(({ qemu }) => qemu);
const runningDefined = where(({ qemu, persistent }) => qemu && persistent);

function migration(spot: Spot, site: Site, remark: string, work: (chosen: Migration) => Promise<string>) {
  const { stage } = site;
  const target = stage.any(
    where(({ vm, qemu }) => vm === spot.domain.vm && !qemu)(site).filter((each) => each !== spot),
  );
  if (!target || target.domain.snapshots.length > 0 || target.domain.managed) return undefined;
  const endOf = ({ machine, domain }: Spot): End => ({ daemon: machine.libvirt.daemon!, domain });
  const isPersistent = !spot.domain.vm.isTransient && stage.chance(0.7);
  const undefinesSource = stage.chance(0.5);
  const flags = `${isPersistent ? ' --persistent' : ''}${undefinesSource ? ' --undefinesource' : ''}`;
  const chosen = { source: endOf(spot), target: endOf(target), isPersistent, undefinesSource };
  return {
    text: `${describe(spot)} to ${target.machine.name}${flags}${remark}`,
    run: () => job([spot.domain, target.domain], () => work(chosen)),
  };
}

/** Adds or removes one NIC: in the running guest, in the definition, or in both. */
function changeNic(spot: Spot, { stage }: Site): Action | undefined {
  const { vm, qemu, persistent } = spot.domain;
  if ([...(qemu?.nics ?? []), ...(persistent ?? [])].some(({ network }) => network === UNBOUND)) return undefined;
  const nic = stage.random.pick(vm.nics);
  const isRemoved = (qemu?.nics ?? persistent!).includes(nic);
  const isLive = qemu !== undefined && (!persistent || stage.chance(0.9));
  const isConfig = persistent !== undefined && (!isLive || stage.chance(0.7));
  const changed = vm.nics.filter((each) => (each === nic ? !isRemoved : persistent?.includes(each)));
  if ((isLive && isRemoved && qemu.nics.length === 1) || (isConfig && changed.length === 0)) return undefined;
  const work: Work = async (daemon, domain) => {
    if (isLive) await (isRemoved ? lifecycle.unplug : lifecycle.plug)(daemon, domain, nic);
    return isConfig ? lifecycle.define(daemon, domain, changed) : 'done';
  };
  const flags = `${isLive ? ' --live' : ''}${isConfig ? ' --config' : ''}`;
  return virsh(spot, work, `: ${isRemoved ? 'remove' : 'add'} ${nic.mac}${flags}`);
}

/** Moves a NIC of the definition from a bridge to a network that no agent serves, or back, as `virt-xml --edit --network` does. */
function moveNic(spot: Spot, { stage }: Site): Action | undefined {
  const { vm, persistent = [] } = spot.domain;
  const nic = stage.any(persistent.filter(({ network }) => network.isBridge || network === UNBOUND));
  if (!nic) return undefined;
  const moved = nic.network === UNBOUND ? vm.nics.find(({ mac }) => mac === nic.mac)! : { ...nic, network: UNBOUND };
  const nics = persistent.map((each) => (each === nic ? moved : each));
  return virsh(
    spot,
    (daemon, domain) => lifecycle.define(daemon, domain, nics),
    `: ${nic.mac} to ${moved.network.name}`,
  );
}

function snapshot(spot: Spot, { stage }: Site): Action | undefined {
  const name = stage.random.pick(['s1', 's2']);
  if (spot.domain.snapshots.some((each) => each.name === name)) return undefined;
  // libvirt knows the time only to the second.
  const created = String(Math.floor(spot.machine.now() / 1000) * 1000);
  return virsh(spot, (daemon, domain) => lifecycle.takeSnapshot(daemon, domain, name, created), ` as ${name}`);
}

const pause: Work = (daemon, domain) => {
  const guest = domain.qemu!.guest!;
  guest.isPaused = !guest.isPaused;
  daemon.emit(domain, guest.isPaused ? 'Suspended' : 'Resumed', guest.isPaused ? 'Paused' : 'Unpaused');
  return guest.isPaused ? 'paused' : 'resumed';
};

const removeManaged: Work = (_, domain) => {
  domain.managed = undefined;
  return 'done';
};

const removeSnapshot: Work = (_, domain) => `done: ${domain.snapshots.shift()!.name}`;

export const START = step(
  'start',
  14,
  where((domain, site) => isStartable(domain) && !runsSomewhere(domain, site)),
  (spot, site) => launch(site, spot, lifecycle.start, spot.domain.managed ? ' from its managed save' : ''),
);

export const USERS: readonly Step[] = [
  START,
  step(
    'start a second guest',
    4,
    where((domain, site) => isStartable(domain) && runsSomewhere(domain, site)),
    (spot, site) => launch(site, spot, lifecycle.start, spot.domain.managed ? ' from its managed save' : ''),
  ),
  step(
    'start with a failing qemu',
    1,
    where((domain) => isStartable(domain) && !domain.managed),
    (spot, site) => launch(site, spot, lifecycle.failToStart),
  ),
  step('stop', 5, running, (spot) => virsh(spot, lifecycle.stop)),
  step('pause or resume', 1.5, running, (spot) => virsh(spot, pause)),
  step('managedsave', 3, runningDefined, (spot) =>
    virsh(spot, (daemon, domain) => lifecycle.save(daemon, domain, 'managed')),
  ),
  step(
    'managedsave-remove',
    1,
    where(({ managed }) => managed),
    (spot) => virsh(spot, removeManaged),
  ),
  step('save', 2, running, (spot) => virsh(spot, (daemon, domain) => lifecycle.save(daemon, domain, 'file'))),
  step(
    'restore',
    3,
    where(({ file }) => file),
    (spot, site) => resume(site, spot, spot.domain.file!),
  ),
  step('snapshot', 3, runningDefined, snapshot),
  step(
    'revert',
    3,
    where(({ snapshots }) => snapshots.length),
    (spot, site) => resume(site, spot, site.stage.random.pick(spot.domain.snapshots)),
  ),
  step(
    'delete a snapshot',
    1.5,
    where(({ snapshots }) => snapshots.length),
    (spot) => virsh(spot, removeSnapshot),
  ),
  step(
    'change a nic',
    4,
    where(({ vm, isListed }) => isListed && vm.nics.length > 1),
    changeNic,
  ),
  step(
    'move a nic',
    1.5,
    where(({ persistent }) => persistent),
    moveNic,
  ),
  step(
    'define',
    3,
    where(({ vm, persistent, hidden }) => !vm.isTransient && !persistent && !hidden),
    (spot) => virsh(spot, (daemon, domain) => lifecycle.define(daemon, domain, domain.qemu?.nics ?? domain.vm.nics)),
  ),
  step(
    'undefine',
    3,
    where(({ persistent }) => persistent),
    (spot) => virsh(spot, lifecycle.undefine),
  ),
  // libvirt does not migrate a domain that has snapshots.
  step(
    'migrate',
    8,
    where(({ qemu, images }) => qemu && images.length === 0),
    (spot, site) => {
      const failsAt = site.stage.chance(0.35) ? site.stage.random.pick(PHASES) : undefined;
      return migration(spot, site, '', (chosen) => migrate(site.stage, chosen, failsAt));
    },
  ),
  step(
    'migrate offline',
    1,
    where(({ qemu, persistent, images }) => !qemu && persistent && images.length === 0),
    (spot, site) => migration(spot, site, ' --offline', migrateOffline),
  ),
];
