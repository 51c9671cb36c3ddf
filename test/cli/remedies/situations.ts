// The situations in which a message advises a command that can release, move, or delete.
import { parseJoinSecret } from '../../../src/api/joining/join-secret.ts';
import { newSecret } from '../../../src/base/process/secret.ts';
import { adoptionSteps } from '../../../src/cli/setup/addresses.ts';
import type { SetupSegment } from '../../../src/cli/setup/record.ts';
import { checkService } from '../../../src/cli/doctor/service.ts';
import { removeWithTokens } from '../../../src/cli/actions/node-tokens.ts';
import { membersToJoin } from '../../../src/cli/setup/server/join/checks.ts';
import type { Service } from '../../../src/cli/setup/service.ts';
import { planHostRemoval, planRevocation, requireUnusedName } from '../../../src/cli/setup/host-registration.ts';
import type { Client } from '../../../src/client/client.ts';
import type { MemberSettings } from '../../../src/config/member-settings.ts';
import { lostDataError } from '../../../src/features/cluster/etcd-member/lost-data.ts';
import type { Member } from '../../../src/features/cluster/membership.ts';
import { disputeFor } from '../../../src/core/pool/reservation/disputes.ts';
import { DAY_MS, HOUR_MS } from '../../../src/base/time-units.ts';
import { machineOf, macOf } from '../../features/hypervisors/hosts/site.ts';
import { member } from '../../support/fake-membership.ts';
import type { BusySite } from './site.ts';

export interface Situation {
  readonly title: string;
  /** The commands to follow, in order, each as `FILE: COMMAND`. The file is the one in src/ that builds the command. */
  readonly advice: readonly string[];
  /** Causes the problem. Returns a function that returns the message, or anything else once the problem is gone. */
  readonly make: (site: BusySite) => Promise<() => Promise<string>>;
  /** The values that the user puts in for placeholders such as HOST. */
  readonly values?: Readonly<Record<string, string>>;
  /** The flag that the message says to add, after the command has only shown what it would do. */
  readonly confirmation?: string;
  /** The members of the cluster, if the situation needs one. */
  readonly members?: readonly Member[];
  /** All addresses, networks, and hosts that the advice changes. */
  readonly changes: readonly string[];
}

const UUID = '6f1c2a90-3b7d-4e15-9c48-d2a07be5f301';
/** The addresses of the first VM in `office` and `storage`, and a free one. */
const IP = '10.1.0.100';
const SECOND = '10.2.0.2';
const FREE = '10.1.0.150';
const NICS = `--nic eth0,network=office,mac=${macOf(1)} --nic eth1,network=storage,mac=${macOf(2)}`;

const refusalOf = (request: () => Promise<unknown>) => () =>
  request().then(
    () => '',
    ({ message }: Error) => message,
  );
const why = ({ printedBy, vrf }: BusySite, id = 'vm1') => printedBy(`why ${id} --vrf ${vrf}`);
const check =
  ({ attempt }: BusySite, name: string) =>
  async () => {
    const findings = JSON.parse((await attempt('check --severity info --json')).stdout) as {
      rule: string;
      command: string;
    }[];
    return findings.flatMap(({ rule, command }) => (rule === name ? command : [])).join('\n');
  };

/** For a message that only the first request prints. The test then relies on `changes` alone. */
function once(text: string): () => Promise<string> {
  const texts = [text];
  return () => Promise.resolve(texts.pop() ?? '');
}

/** Returns the refusal of a setup that finds the guest web1 on hv1, with this address. */
function adoption({ admin, vrf }: BusySite, ip: string): () => Promise<string> {
  const segment = { vrf, networks: [{ cidr: '10.1.0.0/24' }] } as SetupSegment;
  const used = [{ ip, vm: { id: UUID, name: 'web1', mac: macOf(1) } }];
  return refusalOf(async () =>
    adoptionSteps(segment, used, { client: admin, host: 'hv1', networks: await admin.networks.list() }),
  );
}

/** Returns the refusal of a machine with these fingerprints, which joins in place of hv1. */
async function joining(
  { app, admin, office, hv1, clientWith }: BusySite,
  machine: string[],
): Promise<() => Promise<string>> {
  await hv1.boot();
  app.pass(HOUR_MS);
  const { secret } = await admin.hosts.add('hv1', { networks: [office], urls: ['https://ippool.test'] });
  const hosts = clientWith(parseJoinSecret(secret).token).hosts.as({ version: '1', machine });
  return refusalOf(() => hosts.join('hv1', { host_secret: newSecret(), setup_secret: newSecret() }));
}

const MOVES: readonly Situation[] = [
  {
    title: 'a VM has no host',
    advice: ['features/hypervisors/why/placement.ts: vm move'],
    make: async (site) => {
      const { run } = site;
      await run(`vm set vm1 ${NICS}`);
      return why(site);
    },
    values: { HOST: 'hv2' },
    changes: [IP, SECOND],
  },
  {
    title: "a VM's host is misspelled",
    advice: ['features/hypervisors/why/placement.ts: vm move'],
    make: async (site) => {
      const { run } = site;
      await run(`vm set vm1 ${NICS} --host HV1.example.org`);
      return why(site);
    },
    values: { HOST: 'hv1' },
    changes: [IP, SECOND],
  },
  {
    title: "a VM's host is dead",
    advice: ['features/hypervisors/why/placement.ts: vm move'],
    make: async (site) => {
      const { hv1, run } = site;
      await hv1.boot();
      await run('host declare-dead hv1 --force');
      return why(site);
    },
    values: { HOST: 'hv2' },
    changes: [IP, SECOND],
  },
  {
    title: 'check finds a misspelled host',
    advice: ['features/checks/unknown-hosts.ts: vm move'],
    make: async (site) => {
      const { run } = site;
      await run(`vm set vm1 ${NICS} --host HV1`);
      return check(site, 'unknown_host');
    },
    changes: [IP, SECOND],
  },
  {
    title: 'a host without an agent is declared dead',
    advice: ['cli/commands/host.ts: vm move'],
    make: async ({ run, printedBy }) => {
      await run(`vm set vm1 ${NICS} --host old`);
      return once(await printedBy('host declare-dead old')());
    },
    values: { HOST: 'hv2' },
    changes: [IP, SECOND],
  },
  {
    title: 'a VM still runs on its former host',
    advice: ['features/hypervisors/why/conflicts.ts: vm move'],
    make: async (site) => {
      const { app, hv1, run } = site;
      await hv1.boot();
      await run('vm move vm1 --to hv2 --force');
      app.pass(10_000);
      await hv1.report({ kept: (await hv1.held(1)).map((id) => ({ id, by: 'running' })) });
      return why(site);
    },
    changes: [IP, SECOND],
  },
  {
    title: 'a guest starts on one host but is recorded on another',
    advice: ['features/hypervisors/hosts/linking.ts: vm move'],
    make: async ({ hv1, hv2, run }) => {
      await run(`vm set vm1 ${NICS} --host hv2`);
      return refusalOf(async () => {
        await hv2.confirm(1);
        await hv1.boot(UUID);
      });
    },
    changes: [IP, SECOND],
  },
  {
    title: 'a host may not start a VM that is recorded on a host without an agent',
    advice: ['features/hypervisors/hosts/situation.ts: vm move'],
    make: async ({ hv1, run }) => {
      await run(`vm set vm1 ${NICS} --host old`);
      return refusalOf(hv1.boot);
    },
    changes: [IP, SECOND],
  },
  {
    title: 'two hosts register a VM after a restore',
    advice: ['features/hypervisors/hosts/recovery-terms.ts: vm move'],
    make: async ({ vrf, office, hv1, hv2, restore }) => {
      restore();
      const request = { reason: 'recover' as const, nics: [{ mac: macOf(1), vrf, networks: [office], ips: [IP] }] };
      await hv2.boot(UUID, request);
      return refusalOf(() => hv1.boot(UUID, request));
    },
    changes: [IP],
  },
  {
    title: 'setup finds a local guest that is recorded on another host',
    advice: ['cli/setup/addresses.ts: vm move'],
    make: async (site) => {
      const { run } = site;
      await run(`vm set vm1 ${NICS} --host old`);
      return adoption(site, IP);
    },
    changes: [IP, SECOND],
  },
  {
    title: "reconcile is given another host's VM",
    advice: ['core/host-lists/doubts.ts: vm move'],
    make: async ({ vrf, run, printedBy, write }) => {
      await run(`vm set vm1 ${NICS} --host old`);
      write('FILE', 'vm1');
      return printedBy(`reconcile --live FILE --host new --vrf ${vrf}`);
    },
    values: { VM: 'vm1' },
    changes: [IP, SECOND],
  },
  ...[
    { title: 'a list has another address for a VM', vm_id: 'vm1', ip: FREE },
    { title: 'a list has the address of a VM that no longer exists', vm_id: 'vm2', ip: IP },
  ].map(({ title, ...entry }): Situation => ({
    title,
    advice: ['core/host-lists/advice.ts: release'],
    make: async ({ vrf, run, printedBy, write }) => {
      await run(`vm set vm1 ${NICS} --host scripted`);
      write('FILE', JSON.stringify([entry, 'vm1']));
      return printedBy(`reconcile --live FILE --host scripted --complete --vrf ${vrf}`);
    },
    changes: [IP],
  })),
  {
    title: 'a refused list runs a VM that is recorded for another host',
    advice: ['core/host-lists/advice.ts: vm move'],
    make: async ({ vrf, run, printedBy, write }) => {
      await run(`vm set vm1 ${NICS} --host old`);
      await run(`allocate --vm gone --ip ${FREE} --host new --vrf ${vrf}`);
      write('FILE', JSON.stringify({ vm_id: 'vm1', ip: IP, running: true }));
      const read = printedBy(`reconcile --live FILE --host new --complete --vrf ${vrf}`);
      // Only the second list has this advice. The lines around it have that of the refusal.
      return async () => /^Cannot bring back.*/m.exec(await read())?.[0] ?? '';
    },
    changes: [IP, SECOND],
  },
  {
    title: 'a host that was declared dead still runs a VM',
    advice: ['features/hypervisors/agent/reconciler.ts: vm move'],
    make: async ({ hv1, run, startAgent }) => {
      const hv4 = await startAgent();
      await hv4.boot(1);
      await hv4.stop();
      await run('host declare-dead hv4 --force');
      await hv1.boot();
      await hv4.start();
      return () => Promise.resolve(hv4.agent.status().problems.join('\n'));
    },
    changes: [IP, SECOND],
  },
  {
    title: "another host's VM was started by force",
    advice: ['features/hypervisors/agent/forced/reporter.ts: vm move'],
    make: async ({ app, hv1, startAgent }) => {
      const hv4 = await startAgent();
      await hv4.boot(1);
      await hv4.agent.vms.stopped('vm1');
      await hv4.caughtUp();
      await hv4.cutOff();
      await hv4.agent.starts.start(hv4.vm(1), { force: true });
      app.pass(HOUR_MS);
      await hv1.boot('vm1', { force: true });
      await hv4.reconnect();
      return () => Promise.resolve(hv4.agent.status().problems.join('\n'));
    },
    changes: [IP, SECOND],
  },
];

const REPLACEMENTS: readonly Situation[] = [
  {
    title: 'a VM has another address than its reserved one',
    advice: ['core/allocations/reservation-warning.ts: vm set'],
    make: async ({ run }) => {
      await run(`vm set vm1 ${NICS} --nic eth2,network=office`);
      return once(await run(`reservation add ${FREE} -n office --vm vm1 --nic eth0`));
    },
    changes: [IP, FREE],
  },
  {
    title: "a VM's address is edited as if it were a device's",
    advice: ['cli/commands/allocation.ts: vm set'],
    make: async ({ run, printedBy, vrf }) => {
      await run(`vm set vm1 ${NICS} --nic eth2,network=office`);
      return printedBy(`allocation edit ${IP} --ip ${FREE} --vrf ${vrf}`);
    },
    changes: [IP, FREE],
  },
  {
    title: 'a device is in an excluded range',
    advice: ['core/pool/decide/choice/demand.ts: reservation add', 'core/pool/decide/choice/demand.ts: network update'],
    make: async ({ admin, office }) => {
      await admin.networks.update(office, { excluded: ['10.1.0.60-10.1.0.69', '10.1.0.80'] });
      const request = { network: office, ip: '10.1.0.61', in_reservation: true, outside_ranges: true };
      return refusalOf(() => admin.allocations.create(request));
    },
    changes: ['10.1.0.60-10.1.0.69'],
  },
  {
    title: 'a reservation is outside the ranges',
    advice: ['core/allocations/reservation-warning.ts: vm set'],
    make: async ({ run }) => {
      return once(await run('reservation add 10.1.0.50 -n office --vm vm1'));
    },
    changes: ['10.1.0.50'],
  },
  {
    title: 'a VM is refused its preferred address',
    advice: ['core/pool/decide/choice/wish.ts: vm set'],
    make: async ({ admin, office, run }) => {
      await run('network update office --sticky 1h');
      await run(`allocate -n office --vm old --ip ${FREE}`);
      await run('vm delete old');
      const { warnings = [] } = await admin.ip.allocate({ vm_id: 'vm1', ip: FREE, network: office });
      await run('allocate -n storage --vm vm1');
      return once(warnings.join());
    },
    changes: [IP, FREE],
  },
  {
    title: 'the router has given a guest another address',
    advice: ['features/hypervisors/hosts/other-leases.ts: vm set'],
    make: async (site) => {
      const { vrf, hv1, run } = site;
      await run(`vm set vm1 ${NICS.replace('office', 'office,ip=10.1.0.50')} --nic eth2,network=office --host hv1`);
      const other_lease = { server: '10.1.0.1', ip: '10.1.0.60' };
      await hv1.client.hosts.reportGuests('hv1', {
        addresses: [{ vrf, ip: '10.1.0.50', mac: macOf(1), guest: 'running', lease: 'never', other_lease }],
      });
      return why(site);
    },
    changes: ['10.1.0.50', '10.1.0.60'],
  },
  {
    title: 'a guest uses its former address',
    advice: ['features/hypervisors/why/other-address.ts: vm set'],
    make: async (site) => {
      const { vrf, hv1, run } = site;
      await run(`allocate -n office --vm vm1 --nic eth0 --ip ${FREE}`);
      await run(`release ${FREE} -n office`);
      await hv1.boot();
      await hv1.report({ filter: [{ vm_id: 'vm1', kind: 'address', vrf, mac: macOf(1), ip: FREE, blocked: true }] });
      return why(site);
    },
    changes: [IP, FREE],
  },
  {
    title: "an address allocated under a guest's name should replace the guest's current address",
    advice: ['features/hypervisors/why/namesakes.ts: vm delete', 'features/hypervisors/why/namesakes.ts: vm set'],
    make: async (site) => {
      const { hv1, run } = site;
      await hv1.boot(UUID);
      await run(`allocate -n office --vm web1 --ip ${FREE}`);
      return why(site, 'web1');
    },
    changes: [IP, FREE],
  },
  {
    title: "an address allocated under a guest's name should become the guest's second address",
    advice: ['features/hypervisors/why/namesakes.ts: allocation claim'],
    make: async (site) => {
      const { hv1, run } = site;
      await hv1.boot(UUID);
      await run(`allocate -n office --vm web1 --ip ${FREE}`);
      return why(site, 'web1');
    },
    changes: [FREE],
  },
  {
    title: "an address is allocated to a VM's name",
    advice: ['cli/find/namesakes.ts: allocation claim'],
    make: async ({ hv1, run }) => {
      await hv1.boot(UUID);
      return once(await run(`allocate -n office --vm web1 --ip ${FREE}`));
    },
    changes: [FREE],
  },
  {
    title: "an ownerless address is allocated with a VM's MAC",
    advice: ['core/allocations/new-allocation.ts: release', 'core/allocations/new-allocation.ts: allocation claim'],
    make: async ({ run }) => {
      await run(`allocate -n office --ip ${FREE} --mac ${macOf(1)}`);
      return once(await run(`vm set vm1 ${NICS}`));
    },
    changes: [IP, FREE],
  },
];

const RELEASES: readonly Situation[] = [
  ...[
    { router: 'a device', add: ({ run }: BusySite) => run(`allocate -n office --ip ${IP} --hostname firewall`) },
    { router: 'a VM that an agent serves', add: ({ hv1 }: BusySite) => hv1.boot() },
  ].map(({ router, add }): Situation => ({
    title: `the new gateway is allocated to ${router}`,
    advice: ['base/remedy.ts: release', 'base/remedy.ts: reservation add', 'base/remedy.ts: network update'],
    make: async (site) => {
      await add(site);
      return refusalOf(() => site.admin.networks.update(site.office, { gateway: IP }));
    },
    changes: [IP],
  })),
  {
    title: 'a VM without a host has leaked',
    advice: ['features/hypervisors/why/leak.ts: release'],
    make: async (site) => {
      const { run, write } = site;
      await run(`vm set vm1 ${NICS}`);
      write('FILE', 'db\nmail');
      await run('reconcile --live FILE -n office --force');
      return why(site);
    },
    changes: [IP],
  },
  {
    title: "a host's VM has leaked",
    advice: ['features/hypervisors/why/leak.ts: reconcile'],
    confirmation: '--apply',
    make: async (site) => {
      const { app, run, write } = site;
      await run(`vm set vm1 ${NICS} --host scripted`);
      await run('allocate -n storage --vm mail --host scripted');
      write('FILE', 'mail');
      await run('reconcile --live FILE --host scripted');
      app.pass(2 * DAY_MS);
      return why(site);
    },
    changes: [IP, SECOND],
  },
  {
    title: "the MAC of a guest's new NIC is recorded for another VM",
    advice: ['features/hypervisors/hosts/linking.ts: release'],
    make: async ({ vrf, office, hv1, run }) => {
      await hv1.boot(UUID);
      await run(`vm set entered --nic a,network=office,ip=${FREE},mac=${macOf(3)} --nic b,network=storage`);
      return refusalOf(() => hv1.boot(UUID, { reason: 'attach', nics: [{ mac: macOf(3), vrf, networks: [office] }] }));
    },
    changes: [FREE],
  },
  {
    title: "setup finds a guest at another VM's address",
    advice: ['cli/setup/addresses.ts: release'],
    make: async (site) => {
      const { run } = site;
      await run('vm set old --nic a,network=office --nic b,network=storage');
      return adoption(site, IP);
    },
    changes: [IP],
  },
  {
    title: 'an import gives a MAC a second address',
    advice: ['importer/checks/stored-devices.ts: release'],
    make: async ({ vrf, run, printedBy, write }) => {
      await run(`allocate -n office --mac ${macOf(1)} --hostname printer`);
      write('sheet.csv', `Name,IP Address,MAC,VRF\nprinter,${FREE},${macOf(1)},${vrf}`);
      return printedBy('import sheet.csv --dry-run');
    },
    changes: [IP],
  },
  {
    title: "a running guest's address has gone to another VM",
    advice: ['features/hypervisors/agent/reconciler.ts: release'],
    make: async ({ run, startAgent }) => {
      const hv4 = await startAgent();
      await hv4.boot(1);
      await hv4.stop();
      await run('host declare-dead hv4 --force');
      await run('vm delete vm1');
      await run(`vm set old --nic a,network=office,ip=${IP} --nic b,network=storage`);
      await hv4.start();
      return () => Promise.resolve(hv4.agent.status().problems.join('\n'));
    },
    changes: [IP],
  },
  {
    title: 'a backup has brought back a deleted VM',
    advice: ['features/hypervisors/agent/commands.ts: vm delete'],
    make: async ({ admin, vrf, office, restore, startAgent }) => {
      const hv4 = await startAgent({ hasHypervisor: true });
      await hv4.caughtUp();
      await hv4.inspect();
      await hv4.stop();
      await admin.hosts.declareVm('hv4', 'vm1', {
        reason: 'start',
        nics: [{ mac: macOf(1), vrf, networks: [office] }],
      });
      restore();
      await hv4.start();
      return async () => {
        await hv4.inspect();
        return hv4.agent.vms.missing.map(({ remedy }) => remedy).join();
      };
    },
    changes: [IP],
  },
  {
    title: 'an allocation has no lease',
    advice: ['features/checks/allocations.ts: allocation renew'],
    make: async (site) => {
      const { run } = site;
      await run(`vm set vm1 ${NICS}`);
      for (const ip of ['10.1.0.198', '10.1.0.199']) await run(`renew ${ip} -n office --ttl 1h`);
      return check(site, 'no_lease');
    },
    changes: [IP],
  },
];

const DELETIONS: readonly Situation[] = [
  {
    title: 'a replaced address stays reserved',
    advice: ['cli/views/vm-facts.ts: reservation delete'],
    make: async ({ run }) => {
      await run(`vm set vm1 ${NICS}`);
      return once(await run(`vm set vm1 --ip ${FREE} --replace`));
    },
    changes: [IP],
  },
  {
    title: "a deleted VM's previous address is still reserved",
    advice: ['features/checks/former-addresses.ts: reservation delete'],
    make: async (site) => {
      const { run } = site;
      await run(`vm set vm1 ${NICS}`);
      await run(`vm set vm1 --ip ${FREE} --replace`);
      await run('vm delete vm1');
      return check(site, 'former_address');
    },
    changes: [IP],
  },
  {
    title: 'a reservation is unused',
    advice: ['features/checks/networks.ts: reservation delete'],
    make: async (site) => {
      const { app, run } = site;
      await run(`reservation add ${FREE} -n twin`);
      await run(`reservation add ${FREE} -n office --vm late`);
      app.pass(31 * DAY_MS);
      return check(site, 'old_reservation');
    },
    changes: [FREE],
  },
  {
    title: 'a VM needs an address that a host no longer has',
    advice: ['core/pool/decide/choice/demand.ts: reservation delete'],
    make: async ({ admin, office, hv1 }) => {
      await hv1.report({ addresses: ['10.1.0.11', FREE] });
      const refusal = await refusalOf(() => admin.allocations.create({ network: office, vm_id: 'vm1', ip: FREE }))();
      await hv1.report({ addresses: ['10.1.0.11'] });
      return once(refusal);
    },
    changes: [FREE],
  },
  {
    title: 'two VMs have claimed the same address',
    advice: ['core/pool/reservation/disputes.ts: reservation delete'],
    make: async (site) => {
      const { app, vrf, office, run } = site;
      await run(`vm set vm1 ${NICS}`);
      const dispute = disputeFor({ ip: IP, vm_id: 'loser', nic: '', allocated_at: app.clock.now });
      const origin = { at: app.clock.now, actor: 'ippool', request_id: 'correction' };
      await app.gate.commit([
        { type: 'reservation_added', network: office, ...(vrf !== 'default' && { vrf }), ...dispute, ...origin },
      ]);
      return check(site, 'disputed_address');
    },
    changes: [IP],
  },
  {
    title: 'a container is empty',
    advice: ['features/checks/containers.ts: network delete'],
    make: async (site) => {
      const { app, admin, vrf } = site;
      await admin.networks.add({ kind: 'container', cidr: '10.6.0.0/16', name: 'spare', vrf });
      app.pass(31 * DAY_MS);
      return check(site, 'empty_container');
    },
    changes: ['spare'],
  },
  {
    title: 'a network has long been deprecated',
    advice: ['features/checks/networks.ts: network delete'],
    make: async (site) => {
      const { app, vrf, run } = site;
      await run(`network add 10.6.0.0/24 --name old --vrf ${vrf}`);
      await run('network update old --drain');
      app.pass(31 * DAY_MS);
      return check(site, 'long_drain');
    },
    changes: ['old'],
  },
  {
    title: 'a network to be deleted has allocations',
    advice: ['core/pool/decide/network.ts: network update', 'core/pool/decide/network.ts: network delete'],
    make: async ({ admin, vrf, run }) => {
      await run(`network add 10.6.0.0/24 --name old --vrf ${vrf}`);
      await run(`vm set vm1 ${NICS} --nic eth2,network=old`);
      return once(await refusalOf(() => admin.networks.remove('old'))());
    },
    changes: ['old'],
  },
  {
    title: 'a network to be decommissioned is not realized',
    advice: ['features/clouds/service/realization/decide-change.ts: network delete'],
    make: async ({ vrf, run, printedBy }) => {
      await run(`network add 10.6.0.0/24 --name old --vrf ${vrf}`);
      return printedBy('network decommission old');
    },
    changes: ['old'],
  },
  {
    title: 'a network update tries to change the VRF',
    advice: ['core/pool/decide/network.ts: network move'],
    make: async ({ admin, vrf, run }) => {
      await run(`network add 10.6.0.0/24 --name old --vrf ${vrf}`);
      return refusalOf(() => admin.networks.update('old', { vrf: 'green' }));
    },
    values: { VRF: 'green' },
    changes: ['old'],
  },
  {
    title: 'an earlier renumbering is in the way',
    advice: ['features/ipam/plan/decide-renumbering.ts: renumber delete'],
    make: async ({ app, vrf, run, printedBy }) => {
      await run(`network add 10.6.0.0/24 --name old --vrf ${vrf}`);
      for (const n of [7, 8]) await run(`network add 10.${n}.0.0/24 --name new${n} --vrf ${vrf}`);
      await run('allocate -n old --vm vm1');
      await run('renumber start old --to new7');
      app.pass(10_000);
      await app.renumberingJob.run();
      await run('renumber confirm old --vm-id vm1');
      app.pass(10_000);
      await app.renumberingJob.run();
      return printedBy('renumber start old --to new8');
    },
    changes: [],
  },
  {
    title: 'a join secret is not needed',
    advice: ['cli/commands/host-add.ts: token revoke'],
    make: async ({ run }) => {
      return once(await run('host add hv9 --network office --url https://ippool.test'));
    },
    changes: ['token join:hv9'],
  },
];

/** The service as setup sees it on hv1. */
const serviceOf = (client: Client) => ({ client, settings: { host: 'hv1' } }) as Service;

const HOSTS: readonly Situation[] = [
  {
    title: "setup finds its host's name in use",
    advice: ['cli/setup/host-registration.ts: host declare-dead'],
    make: async ({ app, admin, hv1 }) => {
      await hv1.boot();
      app.pass(HOUR_MS);
      return refusalOf(() => requireUnusedName(serviceOf(admin)));
    },
    changes: ['hv1'],
  },
  {
    title: 'a setup is undone without an admin token',
    advice: ['cli/setup/host-registration.ts: host declare-dead', 'cli/setup/host-registration.ts: token revoke'],
    make: async ({ app, hv1 }) => {
      const service = serviceOf(hv1.client);
      const plans = [await planHostRemoval(service), await planRevocation(true, service)];
      app.pass(HOUR_MS);
      return once(plans.flatMap(({ notes }) => notes).join('\n'));
    },
    changes: ['hv1', 'token hv1'],
  },
  {
    title: "a new machine joins under an existing host's name",
    advice: ['features/hypervisors/hosts/joins.ts: host replace'],
    make: (site) => joining(site, ['dmi:99999999']),
    changes: [],
  },
  {
    title: "a machine without hardware IDs joins under an existing host's name",
    advice: ['features/hypervisors/hosts/joins.ts: host declare-dead'],
    make: (site) => joining(site, []),
    changes: ['hv1'],
  },
  {
    title: '"ippool why" finds a host offline',
    advice: ['features/hypervisors/why/delivery.ts: host declare-dead'],
    make: async (site) => {
      const { app, hv1 } = site;
      await hv1.boot();
      app.pass(HOUR_MS);
      return why(site);
    },
    changes: ['hv1'],
  },
  {
    title: 'host show finds a host offline',
    advice: ['cli/commands/host.ts: host declare-dead'],
    make: async ({ app, hv1, printedBy }) => {
      await hv1.boot();
      app.pass(HOUR_MS);
      return printedBy('host show hv1');
    },
    changes: ['hv1'],
  },
  {
    title: 'a restored service is waiting for a host to reconnect',
    advice: ['api/wording/reconnect-words.ts: host declare-dead'],
    make: async ({ app, hv1, printedBy, restore }) => {
      await hv1.boot();
      restore();
      app.pass(HOUR_MS);
      return printedBy('host show hv1');
    },
    changes: ['hv1'],
  },
  {
    title: 'an operator has accepted new hardware',
    advice: ['features/hypervisors/agent/hooks/start-gate.ts: host replace'],
    make: async ({ app, startAgent }) => {
      const former = await startAgent({ machine: ['dmi:0000000a'] });
      await former.stop();
      app.pass(HOUR_MS);
      const { agent } = await startAgent({ machine: ['dmi:0000000b'] }, former);
      const advice = await agent.gate.acceptHardware();
      return async () => ((await refusalOf(() => agent.reporter.report())()) ? advice : '');
    },
    changes: [],
  },
  {
    title: "a new machine is refused for using an existing host's name",
    advice: ['features/hypervisors/hosts/identity.ts: host replace'],
    make: async ({ app, hv1, agentOf }) => {
      await hv1.boot();
      app.pass(HOUR_MS);
      const successor = await agentOf('hv1', { identity: machineOf(9) });
      return refusalOf(successor.report);
    },
    changes: [],
  },
  {
    title: 'host show finds a refused machine',
    advice: ['features/hypervisors/hosts/identity.ts: host replace'],
    make: async ({ app, hv1, printedBy, agentOf }) => {
      await hv1.boot();
      app.pass(HOUR_MS);
      const successor = await agentOf('hv1', { identity: machineOf(9) });
      await refusalOf(successor.report)();
      return printedBy('host show hv1');
    },
    changes: [],
  },
];

const TOKENS: readonly Situation[] = [
  {
    title: 'doctor finds an expired token',
    advice: ['cli/doctor/tokens.ts: token revoke'],
    make: async ({ app, admin }) => {
      await admin.tokens.create({
        name: 'old',
        role: 'admin',
        expires_at: new Date(app.clock.now + HOUR_MS).toISOString(),
      });
      app.pass(DAY_MS);
      const installation = { client: admin, now: app.clock.now } as Parameters<typeof checkService>[0];
      return async () => JSON.stringify(await checkService(installation));
    },
    changes: ['token old'],
  },
  {
    title: 'the token of a removed node could not be revoked',
    advice: ['cli/actions/node-tokens.ts: token revoke'],
    members: [member('n1'), member('n2'), member('n3', { state: undefined })],
    make: async ({ admin, app }) => {
      for (const node of ['n2', 'n3']) {
        const token = { token: `token-${node}`, name: `node:${node}`, digest: node, role: 'admin' } as const;
        app.reducers.apply({ type: 'token_added', ...token, at: app.clock.now, actor: 'root' });
      }
      // This service removes the node, but leaves its token.
      const service = { tokens: admin.tokens, cluster: { remove: (node: string) => admin.cluster.remove(node) } };
      const removal = { node: 'n3', name: 'n3', tokens: await admin.tokens.list() };
      const warnings: string[] = [];
      await removeWithTokens(service as Client, removal, { warn: (text) => void warnings.push(text) });
      return once(warnings.join());
    },
    changes: ['token node:n3'],
  },
];

const LOST_NODE = {
  members: [member('n1', { id: 'a1' }), member('n2'), member('n3', { state: undefined })],
  changes: ['node n3'],
};

const NODES: readonly Situation[] = [
  ...['n3', 'n4'].flatMap((name): Situation[] => [
    {
      ...LOST_NODE,
      title: `${name} is invited after n3 was lost`,
      advice: ['features/cluster/members/invitations.ts: cluster remove-node'],
      make: ({ invite }) => Promise.resolve(refusalOf(() => invite(name))),
    },
    {
      ...LOST_NODE,
      title: `${name} joins after n3 was lost`,
      advice: ['cli/setup/server/join/checks.ts: cluster remove-node'],
      make: ({ admin }) => Promise.resolve(refusalOf(async () => membersToJoin(await admin.cluster.status(), name))),
    },
  ]),
  {
    ...LOST_NODE,
    title: 'a node has lost its data',
    advice: ['features/cluster/etcd-member/lost-data.ts: cluster remove-node'],
    make: () => {
      const settings = { file: { node_id: 'n3', tls_auto: true, data_dir: 'data' } } as MemberSettings;
      return Promise.resolve(once(lostDataError(settings).message));
    },
  },
];

export const SITUATIONS: readonly Situation[] = [
  ...MOVES,
  ...REPLACEMENTS,
  ...RELEASES,
  ...DELETIONS,
  ...HOSTS,
  ...TOKENS,
  ...NODES,
];
