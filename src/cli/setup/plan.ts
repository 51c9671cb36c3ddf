import { existsSync } from 'node:fs';
import { type AgentSettings, type Binding, DEFAULT_SETTINGS_FILE } from '../../features/hypervisors/agent/settings.ts';
import { type Network, Unreachable } from '../../client/client.ts';
import type { DhcpOffer } from '../../features/hypervisors/dnsmasq/discover.ts';
import { PoolError } from '../../base/errors.ts';
import { formatRange, parseRange } from '../../base/net/range.ts';
import { flagError, type Input } from '../parse/input.ts';
import { adoptionSteps } from './addresses.ts';
import type { Adoption } from './adoption/adoption.ts';
import { agentSteps, agentUnit, confirmationStep } from './agent.ts';
import { checksumSteps } from './checksums.ts';
import { appArmorSteps } from './confinement.ts';
import { findPortConflict } from './dnsmasq-ports.ts';
import { dnsmasqSteps } from './dnsmasq.ts';
import { domainMarkSteps, planDomain } from './domain.ts';
import { writeSteps } from './files.ts';
import { filterOf, filterSteps } from './filter.ts';
import type { SetupHypervisor } from './hypervisor.ts';
import { requireUnusedName } from './host-registration.ts';
import { inherit } from './join/inherit.ts';
import { keepDhcpNotes, withKeepDhcp } from './keep-dhcp.ts';
import { resolvedFileSteps, resolvedSteps } from './libvirt/resolved.ts';
import { isOurService, planServiceStart, planServiceUpkeep, refuseEmptyRestart, serviceUnit } from './local-service.ts';
import { networkSetupSteps, type NewSegment, placeSegment, withCurrentCidrs } from './networks.ts';
import type { Programs } from './programs.ts';
import { bindingLabelOf, bindingOf, readRecord, recordSteps, type SetupRecord, type SetupSegment } from './record.ts';
import { followRenamedBridge } from './renamed-bridge.ts';
import { withRouterSettings } from './router-settings.ts';
import { CA_PATH, type Service } from './service.ts';
import { joinPlans, planOf, setupRefusal, type SetupStep, type StepPlan } from './steps.ts';
import { joinSteps, planToken } from './token.ts';

export interface Setup {
  readonly input: Input;
  /** The segment that the flags name. Undefined means all segments that are set up or, if there are none, the hypervisor's default. */
  readonly selected: Pick<Binding, 'libvirt_network' | 'bridge'> | undefined;
  readonly hypervisor: SetupHypervisor;
  readonly service: Service;
  readonly programs: Programs;
  readonly adoption: Adoption;
  /** On Proxmox: whether guests without the hookscript are to be served. */
  readonly allGuests: boolean;
  /** Returns the offers of the other DHCP servers on a segment. */
  readonly findOffers: (segment: SetupSegment) => Promise<readonly DhcpOffer[]>;
  /** See {@link filterOf}. */
  readonly defaultFilters?: ReadonlyMap<string, Binding['filter']>;
}

export interface SetupPlan extends StepPlan {
  /**
   * The steps that start or upgrade this host's service, or join a remote one. The other steps depend on them, so plan again afterwards.
   */
  readonly first: StepPlan;
  readonly segments: readonly SetupSegment[];
  /** The networks that the service has before the steps run. */
  readonly networks: readonly Network[];
  /** The segments whose dedicated domain is new, or was asked for again. The user is told how to use their names. */
  readonly named: readonly SetupSegment[];
}

/** Adds the selected segment, and repairs everything that was set up before. @throws PoolError, ApiError, Unreachable */
export async function planSetup(setup: Setup): Promise<SetupPlan> {
  const { input, selected, service, programs } = setup;
  const { join } = service;
  const listed = await service.networks();
  if (listed instanceof Unreachable && (join || Array.isArray(service.settings.server))) throw listed;
  const first =
    listed instanceof Unreachable
      ? await planOwnService(listed, setup)
      : joinPlans(await planServiceUpkeep(service, programs), planOf(await joinSteps(service, programs)));
  const networks = listed instanceof Unreachable ? undefined : listed;

  const renaming = await followRenamedBridge(readRecord(), service.settings, selected, programs);
  const { settings: former } = renaming;
  const record = { ...renaming.record, has_service: isOurService(programs) };
  if (networks && !join && !existsSync(DEFAULT_SETTINGS_FILE)) await requireUnusedName(service);

  const known = selected
    ? record.segments.find((each) => bindingLabelOf(each) === bindingLabelOf(selected))
    : record.segments[0];
  const segments = [...record.segments];
  if (known) {
    requireSame(known, input);
  } else {
    const { host } = service.settings;
    const site = { host, isRemote: service.isRemote, networks: networks ?? [], vrf: input.text('vrf') };
    segments.push(placeSegment(await newSegment(setup, site.networks), site));
  }
  for (const segment of segments) join?.requireNetworks(segment, networks ?? []);

  const joining = { ...setup, others: join?.others ?? [], former };
  const inherited = await Promise.all(segments.map((segment) => inherit(segment, networks ?? [], joining)));
  // The dnsmasq of a renamed bridge has its ports until the first steps stop it.
  const conflicts = renaming.before.length > 0 ? [] : await checkPorts(segments, setup);
  const defaultFilters = new Map(inherited.map(({ segment, filter }) => [bindingLabelOf(segment), filter]));

  const naming = { input, selected, recorded: record.segments, networks: networks ?? [], client: service.client };
  const domains = inherited.map(({ segment }) => planDomain(segment, naming));
  const wanted = withKeepDhcp(
    domains.map(({ segment }) => segment),
    setup,
  );
  const marks = networks && !join ? await Promise.all(wanted.map((each) => domainMarkSteps(each, naming))) : [];
  const named = wanted.filter(
    (each, index) =>
      each.dedicated_domain !== record.segments[index]?.dedicated_domain ||
      (input.on('dedicated-domain') && bindingLabelOf(selected ?? each) === bindingLabelOf(each)),
  );

  const plan = await planSegments({ ...setup, defaultFilters }, { ...record, segments: wanted }, former, networks);
  const last = { steps: join?.lastSteps() ?? [], notes: [...inherited.flatMap(({ notes }) => notes), ...conflicts] };
  return {
    first,
    segments: wanted,
    networks: networks ?? [],
    named,
    ...joinPlans(planOf(renaming.before), ...domains, plan, planOf([...renaming.after, ...marks.flat()]), last),
  };
}

/** Plans the start of this host's stopped service. @throws as {@link planServiceStart} */
async function planOwnService(error: Unreachable, { input, service, programs }: Setup): Promise<StepPlan> {
  const start = await planServiceStart(error, service.port, programs);
  // An empty server also needs new tokens and a new CA, which only `setup server` creates.
  if (!input.on('start-empty') || readRecord().server) {
    await refuseEmptyRestart(serviceUnit(programs));
    return start;
  }

  // A later step starts the agent again, so that it registers its guests' addresses as soon as the networks are back.
  const agent = agentUnit(programs);
  return joinPlans(planOf((await agent.shouldRun()) ? [agent.pauseStep()] : []), start);
}

/**
 * Refuses the setup if a port that dnsmasq needs is in use. A dry run only returns a note, because the old DHCP server is expected to run
 * until the real setup.
 *
 * @throws PoolError
 */
async function checkPorts(segments: readonly SetupSegment[], { input, programs }: Setup): Promise<string[]> {
  for (const segment of segments) {
    const conflict = await findPortConflict(segment, programs);
    if (conflict === undefined) continue;
    if (input.on('dry-run')) return [`${conflict}.`];
    throw setupRefusal(conflict);
  }
  return [];
}

/**
 * Builds the new segment. During a join, the error that asks for `--range` is replaced by one about the secret's networks: `--range` would
 * not help, because a join secret cannot create a network.
 */
async function newSegment({ input, hypervisor, service }: Setup, networks: readonly Network[]): Promise<NewSegment> {
  try {
    return await hypervisor.newSegment(input, networks);
  } catch (error) {
    const lacksRange = error instanceof PoolError && error.details.field === '--range' && !input.list('range');
    if (!service.join || !lacksRange) throw error;
    throw service.join.uncoveredError(`any subnet of the bridge ${input.text('bridge') ?? ''}`, networks);
  }
}

/**
 * Plans the steps that make this host match a record.
 *
 * @param networks the networks that exist in the service, or undefined if it is not running yet
 */
export async function planSegments(
  setup: Setup,
  record: SetupRecord,
  former: AgentSettings,
  networks: readonly Network[] | undefined,
): Promise<StepPlan> {
  const { hypervisor, service, programs, adoption } = setup;
  const { client, ca } = service;
  const site = { client, host: former.host, networks: networks ?? [] };
  const addsGuests = hypervisor.name === 'proxmox' && setup.allGuests && former.all_guests !== true;
  const adoptions: SetupStep[] = [];
  const connections: SetupStep[] = [];
  const notes: string[] = [];
  const own: Binding[] = [];
  const registrations: SetupStep[] = [];
  for (const segment of record.segments) {
    const filter = await filterOf(segment, former, setup);
    const isSelected = bindingLabelOf(setup.selected ?? record.segments[0] ?? segment) === bindingLabelOf(segment);
    const plan = await hypervisor.planSegment(segment, isSelected ? setup.input.text('domain') : undefined);
    const current = withCurrentCidrs(segment, site.networks);
    adoptions.push(...(await adoptionSteps(current, plan.used, site)));

    // When --all-guests is turned on, guests without the hookscript have not been served so far, so adopt them as on a new bridge.
    const served = addsGuests ? [] : former.bindings;
    // After a finished join, skip the adoption: the host's token cannot see imported VMs and reservations, so they would be adopted again.
    const isAdopted =
      service.join?.isFinished && served.some((each) => bindingLabelOf(each) === bindingLabelOf(segment));
    const adopted = isAdopted ? planOf([]) : await adoption.plan(current, site, served);
    adoptions.push(...adopted.steps);

    // An earlier upgrade may have set `exact_name` to leave some guests unserved. Drop it once setup has sought their addresses.
    const isSurveyed = !isAdopted && setup.input.text('bridge') === segment.bridge;
    const { exact_name } = served.find((each) => bindingLabelOf(each) === bindingLabelOf(segment)) ?? {};
    own.push({
      ...withObserve(bindingOf(segment), former.bindings, setup),
      ...filter,
      ...(exact_name && !isSurveyed && { exact_name }),
    });

    connections.push(...resolvedFileSteps(segment), ...plan.steps);
    registrations.push(...(await resolvedSteps(segment, plan.steps.length > 0, programs)));
    if (segment.libvirt_network === undefined) connections.push(...(await dnsmasqSteps(segment, programs)));
    notes.push(...plan.notes, ...adopted.notes, ...(await keepDhcpNotes(segment, programs)));
  }

  if (service.join?.isFinished) {
    notes.push('This host has already joined with this secret. To adopt more VMs, use a new one.');
  }
  const token = networks && (await planToken(service, record));
  const secrets = [...(token?.steps ?? []), ...(ca === undefined ? [] : writeSteps(CA_PATH, ca))];

  const labels = record.segments.map(bindingLabelOf);
  const { token_file: _, bindings, ...rest } = former;
  const settings = {
    ...rest,
    ...(hypervisor.name !== 'libvirt' && { hypervisor: hypervisor.name }),
    ...(addsGuests && { all_guests: true }),
    ...(token?.file !== undefined && { token_file: token.file }),
    bindings: [...bindings.filter((each) => !labels.includes(bindingLabelOf(each))), ...own],
  };

  const rights = filterSteps(settings, agentUnit(programs), programs);
  const hooks = hypervisor.planHooks(settings);
  const access = [...secrets, ...rights, ...service.nodeSteps()];
  const routed = await Promise.all(
    record.segments.map((segment) => withRouterSettings(segment, site.networks, setup.findOffers)),
  );
  const tags = await hypervisor.planTags?.(setup.input.switch('tags'), former.bindings.length === 0);
  notes.push(...routed.flatMap((each) => each.notes), ...(tags?.notes ?? []));

  const steps = [
    ...routed.flatMap(({ segment }) => networkSetupSteps(segment, site.networks, client)),
    ...recordSteps({ ...record, has_token: token?.isOurs === true }),
    ...(tags?.steps ?? []),
    ...adoptions,
    ...access,
    ...(await agentSteps(settings, access.length > 0, programs)),
    ...appArmorSteps(programs),
    ...connections,
    ...(await checksumSteps(record.segments, programs)),
    ...hooks.steps,
    ...registrations,
  ];
  const folders = record.segments.map((segment) => bindingOf(segment).dnsmasq);
  if (steps.length > 0) steps.push(confirmationStep(settings, folders));
  return { steps, notes: [...notes, ...hooks.notes] };
}

/** Turns on `observe` for a new binding. An existing binding keeps its setting, unless `--observe` applies to it. */
function withObserve(binding: Binding, former: readonly Binding[], { input, selected = binding }: Setup): Binding {
  const known = former.find((each) => bindingLabelOf(each) === bindingLabelOf(binding));
  const observe =
    !known || (input.on('observe') && bindingLabelOf(selected) === bindingLabelOf(binding)) || known.observe;
  return observe === undefined ? binding : { ...binding, observe };
}

/** Refuses flags that differ from the recorded segment. Setup cannot apply them to an existing segment, and must not ignore them. */
function requireSame(segment: SetupSegment, input: Input): void {
  const { networks, vrf } = segment;
  const recorded = {
    cidr: networks.map(({ cidr }) => cidr),
    range: networks.flatMap(({ ranges }) => ranges ?? []),
    gateway: networks.map(({ gateway }) => gateway),
    'dns-servers': networks.flatMap(({ dns_servers }) => dns_servers ?? []),
    vrf: [vrf],
  };
  const canonical = (text: unknown) => {
    const range = parseRange(String(text));
    return range ? formatRange(range) : text;
  };
  for (const [flag, values] of Object.entries(recorded)) {
    if (input.list(flag)?.some((text) => !values.map(canonical).includes(canonical(text))) !== true) continue;
    const remedy = 'Use ippool network update, or --undo this setup first';
    throw flagError(flag, `differs from how ${bindingLabelOf(segment)} has been set up. ${remedy}`);
  }
}
