// Random requests through every call that chooses or frees an address, each with its counterpart in the model.
import {
  allocate,
  allocateEach,
  allocateTogether,
  attach,
  attempt,
  declare,
  detach,
  move,
  reconcile,
  release,
  replace,
  type Request,
  reserve,
  start,
  unreserve,
  wishFor,
} from './calls.ts';
import { type Dice, HOSTS } from './dice.ts';
import { NICS, rangeOf, VMS } from './networks.ts';
import type { Call, Json, Site } from './site.ts';
import { AGENT, type Allocation, allocationsIn, allocationsOf, type Model, networkAround, networkOf } from './state.ts';

export interface Step extends Call {
  /** Changes the model, and returns the addresses that the response must have, if `read` is set. @throws Refusal */
  readonly predict: (model: Model) => unknown;
  /** Finds the addresses in a successful response. */
  readonly read?: (body: Json) => string[];
  readonly codeOf?: (body: Json) => string;
}

/** Returns undefined if the state has nothing for this kind of step. */
type StepMaker = (dice: Dice, state: Model, site: Site) => Step | undefined | Promise<Step | undefined>;

/** The MACs that are imported without a VM begin with this. */
const GUEST_MAC = '02:00:00:00';
export const BINDINGS = [{ networks: ['four', 'six'] }];

const ipsOf = (body: Json): string[] => [body].flat().map(({ ip }: Json) => ip);
const withoutLength = ({ address }: Json): string => address.split('/')[0];
const refusalOfRow = (body: Json): string => body.details?.refused?.[0].code ?? body.code;
const allocateAll = (requests: readonly Request[]) => (model: Model) => allocateTogether(model, requests);

const shortCall: StepMaker = (dice) => {
  const owner = { vm_id: dice.vm(), nic: '' };
  const network = dice.network();
  const request = {
    network,
    ...owner,
    mac: dice.oneIn(3, dice.mac(owner)),
    host: dice.oneIn(2, dice.host(owner.vm_id)),
    pool: dice.pool(network),
  };
  const wish = dice.oneIn(2, dice.ip(network));
  return {
    route: 'POST ip/allocate',
    // The model knows nothing of starts, so none may be refused.
    body: { ...request, nic: undefined, ip: wish, take_over: request.host ? true : undefined },
    predict: (model) => wishFor(model, { ...request, wish, takesOver: true }),
    read: ({ ip, warnings }) => (/ip was ignored/.test(warnings) ? [ip, 'warning'] : [ip]),
  };
};

const allocation: StepMaker = (dice) => {
  const request = dice.request();
  const body = {
    ...request,
    ...(request.ip && { claim: dice.oneIn(2, true), outside_ranges: dice.oneIn(2, true) }),
    host: dice.oneIn(2, dice.host(request.vm_id!)),
    ttl: dice.oneIn(3, 5 + dice.below(30)),
  };
  return { route: 'POST allocations', body, predict: allocateAll([body]), read: ipsOf };
};

const dualStack: StepMaker = (dice) => {
  const body = { vm_id: dice.vm(), nic: dice.pick(NICS), networks: ['four', 'six'] };
  return {
    route: 'POST allocations',
    body,
    predict: allocateAll(body.networks.map((network) => ({ ...body, network }))),
    read: ipsOf,
  };
};

/** Demands a reserved address, for a VM or a device. */
const inReservation: StepMaker = (dice, state) => {
  const ip = dice.among(state.networks.flatMap(({ reservations }) => reservations.flatMap(({ ips }) => ips)));
  if (!ip) return undefined;
  const owner = dice.oneIn(3, { nic: '' }) ?? { vm_id: dice.vm(), nic: dice.pick(NICS) };
  const terms = { in_reservation: true, outside_ranges: dice.oneIn(2, true) };
  const body = { network: networkAround(state, ip).name, ...owner, ip, ...terms };
  return { route: 'POST allocations', body, predict: allocateAll([body]), read: ipsOf };
};

const floating: StepMaker = (dice, state) => {
  const ip = dice.allocation((each) => each.floating)?.ip ?? dice.ip(dice.network());
  const body = { network: networkAround(state, ip).name, vm_id: dice.vm(), nic: 'vip', floating: true, ip };
  return { route: 'POST allocations', body, predict: allocateAll([body]), read: ipsOf };
};

const bulk: StepMaker = (dice) => {
  const requests = dice.requests();
  const atomic = dice.oneIn(2, true);
  return {
    route: 'POST allocations/bulk',
    body: { requests, atomic },
    predict: (model) => (atomic ? allocateTogether : allocateEach)(model, requests),
    read: ({ results }) => results.map((each: Json) => each.allocation?.ip ?? each.error.code),
  };
};

const importRows: StepMaker = (dice) => {
  const allocations = dice.requests();
  const in_reservation = dice.oneIn(3, true);
  const predict = allocateAll(
    allocations.map((row) => ({
      ...row,
      claim: true,
      outside_ranges: true,
      inExclusion: true,
      in_reservation,
      isLiteral: true,
    })),
  );
  return {
    route: 'POST import',
    body: { allocations, in_reservation },
    predict: (model) => void predict(model),
    codeOf: refusalOfRow,
  };
};

const importWithoutVm: StepMaker = (dice, state) => {
  const network = dice.network();
  const row = {
    network,
    nic: '',
    ip: dice.ip(network),
    mac: `${GUEST_MAC}${String(state.now).padStart(4, '0').replaceAll(/../g, ':$&')}`,
  };
  if (allocationsIn(state).some(({ ip }) => ip === row.ip)) return undefined;
  return {
    route: 'POST import',
    body: { allocations: [{ ...row, nic: undefined }] },
    predict: (model) => void allocate(model, { ...row, outside_ranges: true, inExclusion: true }),
    codeOf: refusalOfRow,
  };
};

/** The NICs of a declaration or a start, and the same as one request for each NIC and network. */
function nicsOf(dice: Dice, vm_id: string, macFor: (nic: string) => string | undefined) {
  const nics = dice.pick([['eth0'], ['eth0'], ['eth1'], ['eth0', 'eth1'], ['eth1', 'eth0']]).map((name) => {
    const networks = dice.networks();
    return { name, networks, mac: macFor(name), ips: dice.oneIn(4, [dice.ip(networks[0]!)]) };
  });
  if (nics[1] && nics[1].ips?.[0] === nics[0]!.ips?.[0]) nics[1].ips = undefined;
  const parts = nics.flatMap(({ name, networks, mac, ips }) =>
    networks.map((network, at) => ({ network, vm_id, nic: name, mac, ip: ips?.[at] })),
  );
  return { nics, parts };
}

const vmSet: StepMaker = (dice) => {
  const vm_id = dice.vm();
  const { nics, parts } = nicsOf(dice, vm_id, (nic) => dice.oneIn(2, dice.mac({ vm_id, nic })));
  if (dice.hasMixedMacs(vm_id) || dice.mayShareMac(nics)) return undefined;
  return { route: `PUT vms/${vm_id}`, body: { nics }, predict: (model) => declare(model, vm_id, parts) };
};

const agentStart: StepMaker = (dice, state) => {
  const vm_id = dice.vm();
  const { nics, parts } = nicsOf(dice, vm_id, (nic) => dice.mac({ vm_id, nic }));
  // The model does not rename NICs, as a start does if the guest lacks their MACs.
  const isReported = ({ nic, mac }: Allocation) => nics.some((each) => each.name === nic && each.mac === mac);
  if (allocationsOf(state, vm_id).some((each) => each.nic.startsWith('eth') && !isReported(each))) return undefined;
  if (parts.some(({ mac, network }) => !mac || networkOf(state, network).hasSubnets)) return undefined;
  return {
    route: `PUT hosts/${AGENT}/vms/${vm_id}`,
    body: { reason: 'start', force: true, nics },
    predict: (model) => start(model, vm_id, parts),
  };
};

const agentClaim: StepMaker = (dice, state) => {
  const entry = dice.allocation(({ vm_id, mac }) => !vm_id && mac?.startsWith(GUEST_MAC));
  if (!entry || networkAround(state, entry.ip).hasSubnets) return undefined;
  const digits = entry.mac!.replaceAll(':', '');
  const network = networkAround(state, entry.ip).name;
  return {
    route: `PUT hosts/${AGENT}/vms/00000000-0000-4000-8000-${digits}`,
    body: { reason: 'start', nics: [{ name: 'eth0', mac: entry.mac, networks: [network] }] },
    predict: (model) =>
      void allocate(model, { network, vm_id: `vm-${digits}`, nic: 'eth0', ip: entry.ip, claim: true }),
  };
};

const agentConfirm: StepMaker = async (_dice, state, site) => {
  if (!state.networks.some(({ reservations }) => reservations.some(({ kind }) => kind === 'hold'))) return undefined;
  const { holds } = await site.ask(`GET hosts/${AGENT}`);
  return {
    route: `PUT hosts/${AGENT}`,
    body: { bindings: BINDINGS, confirmed: holds.map(({ id }: Json) => id) },
    predict: () => [],
  };
};

function cniCall(command: string, vm: string, nic: string, network: readonly string[], ip?: string): Call {
  return {
    route: `POST /cni/v2/${command}`,
    headers: { 'CNI-Host': 'hv1', 'CNI-ContainerID': vm, 'CNI-Ifname': nic, 'CNI-Args': ip ? `IP=${ip}` : '' },
    body: { cniVersion: '1.1.0', name: 'vms', ipam: { type: 'ippool', network } },
  };
}

const cniAdd: StepMaker = (dice, state) => {
  const vm_id = dice.vm();
  const nic = dice.pick(['eth0', 'eth1']);
  const networks = dice.networks();
  if (dice.hasMixedMacs(vm_id)) return undefined;
  // CNI refuses leases, and the VMs of other hosts.
  if (allocationsOf(state, vm_id).some(({ host, expiresAt }) => host ?? expiresAt)) return undefined;
  const ips = [dice.oneIn(4, dice.ip(networks[0]!))];
  const parts = networks.map((network, at) => ({ network, vm_id, nic, ip: ips[at] }));
  return {
    ...cniCall('ADD', vm_id, nic, networks, ips[0]),
    predict: (model) => attach(model, vm_id, parts),
    read: (body) => body.ips.map(withoutLength).sort(),
    codeOf: ({ details }) => /[a-z]+_[a-z_]+/.exec(details)?.[0] ?? details,
  };
};

const cniDel: StepMaker = (dice, state) => {
  const found = dice.allocation((each) => each.cni);
  return (
    found && {
      ...cniCall(
        'DEL',
        found.vm_id!,
        found.nic,
        state.networks.map(({ name }) => name),
      ),
      predict: (model) => detach(model, found),
    }
  );
};

const netbox: StepMaker = async (dice, state, site) => {
  const network = dice.network();
  const { results } = await site.ask(`GET /netbox/api/ipam/prefixes/?contains=${networkOf(state, network).ips[0]}`);
  const [{ id, prefix }] = results;
  const ip = dice.oneIn(3, dice.ip(network));
  const requests = Array.from({ length: ip ? 1 : dice.pick([1, 1, 2]) }, () => ({ network, nic: '', ip }));
  return {
    route: `POST /netbox/api/ipam/${ip ? 'ip-addresses' : `prefixes/${id}/available-ips`}/`,
    body: ip ? { address: `${ip}/${network === 'micro' ? 30 : prefix.split('/')[1]}` } : requests.map(() => ({})),
    // NetBox has no error codes. It blames the field `address` for a demand that fails, or `description`, which holds the MAC.
    predict: (model) =>
      attempt(model, () => allocateAll(requests)(model)).map((each) => each.replace(/^address_.*/, 'address')),
    read: (body) => [body].flat().map(withoutLength),
    codeOf: (body) =>
      /insufficient/i.test(body.detail)
        ? 'pool_exhausted'
        : Object.keys(body)
            .join()
            .replace('description', () => (/fixed MAC/.test(body.description) ? 'address' : 'description')),
  };
};

const releaseOne: StepMaker = (dice, state) => {
  const found = dice.allocation();
  if (!found) return undefined;
  const path = found.vm_id && !found.nic ? `release/${found.vm_id}` : `release-by-ip/${found.ip}`;
  return {
    route: `DELETE ip/${path}?network=${networkAround(state, found.ip).name}`,
    predict: (model) => release(model, [found]),
  };
};

const vmDelete: StepMaker = (dice) => {
  const vm = dice.allocation()?.vm_id;
  if (!vm) return undefined;
  return {
    route: `DELETE vms/${vm}?all_vrfs=true`,
    predict: (model) => release(model, allocationsOf(model, vm)),
  };
};

const vmReplace: StepMaker = (dice, state) => {
  const old = dice.allocation((each) => VMS.includes(each.vm_id!) && each.nic && !each.floating && !each.cni);
  if (
    !old ||
    networkAround(state, old.ip).reservations.some(({ ips, expiresAt }) => expiresAt && ips.includes(old.ip))
  ) {
    return undefined;
  }
  const ip = dice.ip(networkAround(state, old.ip).name);
  // An address with another fixed MAC needs a declaration.
  if ((networkAround(state, ip).fixedMacs[ip] ?? old.mac) !== old.mac) return undefined;
  if (allocationsOf(state, old.vm_id!).some((each) => each.ip === ip)) return undefined;
  return {
    route: `POST vms/${old.vm_id}/replace-addresses`,
    body: { ips: [ip], nic: old.nic },
    predict: (model) => replace(model, old, ip),
  };
};

const vmMove: StepMaker = (dice) => {
  const vm = dice.allocation((each) => !each.floating)?.vm_id;
  const host = vm && dice.host(vm);
  if (!vm || !host) return undefined;
  return { route: `POST vms/${vm}/move`, body: { host, force: true }, predict: (model) => move(model, vm) };
};

const reservationAdd: StepMaker = (dice, state) => {
  const network = networkOf(state, dice.network());
  const first = 1 + dice.below(network.ips.length - 1);
  const ips = network.ips.slice(first, first + dice.pick([1, 1, 2]));
  const owner = dice.oneIn(3, { nic: '' }) ?? { vm_id: dice.vm(), nic: dice.pick(['', ...NICS]) };
  const ttl = dice.oneIn(2, 10 + dice.below(60));
  return {
    route: `POST networks/${network.name}/reservations`,
    body: { ...owner, nic: owner.nic || undefined, range: rangeOf(ips), ttl, reason: `at ${state.now}` },
    predict: (model) => reserve(model, { ...owner, ips, kind: 'user', expiresAt: ttl && model.now + ttl }),
  };
};

const reservationDelete: StepMaker = async (dice, state, site) => {
  const network = networkOf(state, dice.network());
  const found = dice.among(network.reservations.filter(({ kind }) => kind !== 'hold'));
  if (!found) return undefined;
  const path = `networks/${network.name}/reservations`;
  const stored = (await site.ask(`GET ${path}`)).find(
    ({ kind, range }: Json) => kind === found.kind && range.split(/[-/]/)[0] === found.ips[0],
  );
  return { route: `DELETE ${path}/${stored?.id}`, predict: (model) => unreserve(model, (each) => each === found) };
};

const vmList: StepMaker = (dice) => {
  const body = {
    live: VMS.filter(() => dice.below(3) === 0),
    host: dice.oneIn(2, dice.pick([...HOSTS, AGENT])),
    network: dice.oneIn(4, dice.network()),
    grace_seconds: dice.pick([0, 10]),
    dry_run: dice.below(3) === 0,
    force: true,
  };
  return { route: 'POST reconcile', body, predict: (model) => reconcile(model, body) };
};

/** A step that is listed several times is that much more likely. */
export const STEPS: readonly StepMaker[] = [
  shortCall,
  shortCall,
  shortCall,
  allocation,
  allocation,
  dualStack,
  floating,
  bulk,
  importRows,
  importWithoutVm,
  netbox,
  vmSet,
  vmSet,
  agentStart,
  agentStart,
  agentClaim,
  agentConfirm,
  cniAdd,
  cniDel,
  vmReplace,
  vmMove,
  releaseOne,
  releaseOne,
  releaseOne,
  releaseOne,
  releaseOne,
  vmDelete,
  vmDelete,
  vmList,
  vmList,
  reservationAdd,
  reservationAdd,
  reservationAdd,
  reservationDelete,
  inReservation,
  inReservation,
];
