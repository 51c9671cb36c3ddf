// Judges `ippool status` by what the guests really have, and by `ippool why`.
import { readSite } from '../../../src/cli/status/site-state.ts';
import { findVm } from '../../../src/cli/why/chain.ts';
import { type Attention, causesOf } from '../../../src/client/attention.ts';
import { describe } from './checks.ts';
import { enteredIdOf, type Vm } from './profile.ts';
import type { Grant } from './service/ledger.ts';
import type { Site } from './site.ts';

/** What is not right yet: the kind of failure, its description, and what it is about. */
export type Flaw = readonly [kind: string, problem: string, ...about: string[]];

/** The networks have 13 addresses. The pool's model test judges these codes. */
const IGNORED = ['networks_full', 'networks_nearly_full'];

/** Lets all agents report, and returns the rows of `ippool status`. */
async function rowsOf({ admin, machines, stage }: Site): Promise<Attention[]> {
  for (const { run } of machines) {
    // Nobody waits for these, because an agent may crash meanwhile.
    void run?.agent?.guests.reportNow();
    void run?.agent?.reporter.report().catch(() => undefined);
  }
  await stage.wait(500);
  const { site } = await readSite(admin, {});
  return site ? causesOf(site, IGNORED) : [];
}

const isAlarm = ({ severity }: Attention) => severity !== 'note';

/** The rows for which `ippool status --check` fails. */
export async function alarmsIn(site: Site): Promise<Attention[]> {
  return (await rowsOf(site)).filter(isAlarm);
}

/** The alarms that a harmless step must not raise. A second guest starts unchecked if no host serves its NICs, and then does run twice. */
export async function falseAlarmsIn(site: Site): Promise<Attention[]> {
  // A migration gives a VM its name back, which a namesake may have taken meanwhile.
  if (sharedNamesIn(site).length > 0) return [];

  const twins = site.profile.vms.filter((vm) => site.guests.filter(({ domain }) => domain.vm === vm).length > 1);
  const isTrue = (alarm: Attention) => alarm.kind === 'runs_twice' && twins.some((vm) => isAbout(alarm, vm));
  return (await alarmsIn(site)).filter((alarm) => !isTrue(alarm));
}

function isAbout({ problem, subjects = [] }: Attention, vm: Vm): boolean {
  const words = [...problem.split(/[ ,():]+/), ...subjects];
  return [vm.uuid, vm.name, enteredIdOf(vm)].some((name) => words.includes(name));
}

/** Returns the first way in which `status` is wrong. */
export async function flawOfStatus(site: Site): Promise<Flaw | undefined> {
  const rows = await rowsOf(site);
  const flaw = (await missedGuest(site, rows)) ?? (await missedName(site, rows));
  if (flaw) return flaw;
  for (const vm of site.profile.vms) {
    const problem = await disagreementAbout(site, vm, rows);
    if (problem !== undefined) return ['status and why disagree', `${vm.name}: ${problem}`, vm.name];
  }
  return undefined;
}

/** Finds a running guest whose wrong or shared address its agent has reported, but for which there is no alarm. */
async function missedGuest(site: Site, rows: readonly Attention[]): Promise<Flaw | undefined> {
  const { guests, service, stage, admin } = site;
  const hosts = (await admin.hosts.list()).filter(({ status }) => status === 'online');
  for (const spot of guests) {
    const { vm } = spot.domain;
    const isWrong = (ip: string) =>
      ![undefined, vm.uuid, enteredIdOf(vm)].includes(service.ledger.grants.get(ip)?.vmId) ||
      guests.some((other) => other !== spot && other.guest.addresses.includes(ip));
    const ip = spot.guest.addresses.find(isWrong);
    const { problems = [], filter_findings = [] } = hosts.find(({ name }) => name === spot.machine.host) ?? {};
    const isReported =
      problems.some((problem) => problem.startsWith(`VM ${vm.uuid}`)) ||
      filter_findings.some(({ vm_id, past }) => vm_id === vm.uuid && !past);
    if (ip === undefined || !isReported) continue;
    stage.count('status: a wrong address');
    if (!rows.some((row) => row.severity === 'error' && isAbout(row, vm))) {
      return ['status is silent', `${describe(spot)} has ${ip}, which is not its own alone`, vm.name, ip];
    }
  }
  return undefined;
}

/** Returns the host names that a VM shares with a namesake in one network. */
export function sharedNamesIn({ service }: Site): string[] {
  const all = [...service.ledger.grants.values()];
  const networkOf = (ip: string) => ip.replace(/\d+$/, '');
  const isShared = ({ name, ip, vmId }: Grant) =>
    all.some((each) => each.name === name && each.vmId !== vmId && networkOf(each.ip) === networkOf(ip));
  // An imported VM that is only partly linked has two IDs in the ledger, so two IDs alone do not prove two VMs.
  return all.filter((grant) => grant.vmId.startsWith('copy-of-') && isShared(grant)).map(({ name }) => name!);
}

/** Whether all addresses of a VM have expired. The ledger has them until they are released, which may have to wait. */
async function hasExpired({ admin, profile }: Site, id: string): Promise<boolean> {
  return profile.ttl !== undefined && (await findVm(admin, id)) === undefined;
}

async function missedName(site: Site, rows: readonly Attention[]): Promise<Flaw | undefined> {
  for (const name of sharedNamesIn(site)) {
    const holders = [...site.service.ledger.grants.values()].filter((grant) => grant.name === name);
    if ((await Promise.all(holders.map(({ vmId }) => hasExpired(site, vmId)))).includes(true)) continue;
    site.stage.count('status: a shared name');
    if (!rows.some((row) => isAlarm(row) && row.problem.includes(name))) {
      return ['status is silent', `Several VMs have the name ${name}`, name];
    }
  }
  return undefined;
}

async function disagreementAbout(site: Site, vm: Vm, rows: readonly Attention[]): Promise<string | undefined> {
  const own = rows.filter((row) => isAbout(row, vm));
  const chains = await Promise.all([vm.uuid, enteredIdOf(vm)].map((id) => site.admin.vms.why(id)));
  const links = chains.flatMap((chain) => chain.links);
  const broken = links.filter(({ status }) => status === 'broken');
  // A finding of the port filter also names the owner of the address. If the filter has blocked the sender, the owner is unharmed, so
  // its `why` must show the finding, but not as a broken link.
  const isShownToOwner = ({ kind, problem, subjects = [] }: Attention) =>
    kind === 'port_filter' &&
    problem.includes('The port filter blocked it') &&
    ![vm.uuid, enteredIdOf(vm)].some((id) => subjects.includes(id)) &&
    links.some(({ text }) => text === problem);
  const unexplained = own.find(
    (row) => isAlarm(row) && !broken.some(({ code }) => code === row.kind) && !isShownToOwner(row),
  );
  if (unexplained) return `why lacks "${unexplained.problem}"`;

  const grants = [vm.uuid, enteredIdOf(vm)].flatMap((id) => site.service.ledger.grantsOf(id));
  const sharing = site.machines.filter(({ addresses }) => grants.some(({ ip }) => addresses.includes(ip)));
  const hosts = [...grants, ...sharing].map(({ host }) => host);
  const ofHost = rows.filter(({ subjects = [] }) => subjects.some((name) => hosts.includes(name)));
  const unlisted = broken.find(
    ({ code, severity = 'note' }) =>
      severity !== 'note' && ofHost.length === 0 && !own.some(({ kind }) => kind === code),
  );
  if (unlisted) return `status lacks "${unlisted.text}"`;

  // A guest that runs where the pool has it has started, and is neither deleted nor left out.
  const isServed = site.guests.some(
    ({ domain, machine }) =>
      domain.vm === vm && grants.some(({ vmId, host }) => vmId === vm.uuid && host === machine.host),
  );
  const first = chains[0].links.find(({ status }) => status === 'broken');
  const isMissed = isServed && first && own.length + ofHost.length === 0;
  return isMissed && !(await hasExpired(site, vm.uuid)) ? `status lacks "${first.text}"` : undefined;
}
