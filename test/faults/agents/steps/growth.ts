// A network grows from a /28 to a /27, and its hosts follow one by one while the other steps go on.
import type { Network } from '../profile.ts';
import type { Site } from '../site.ts';
import { call, nicsOf } from './operator.ts';
import { type Step, step } from './step.ts';

const LENGTH = 27;

async function grow(network: Network, site: Site): Promise<unknown> {
  const { stage, admin, service, machines } = site;
  const outcome = await call('', () =>
    admin.networks.resize(network.name, { cidr: `${network.prefix}0/${LENGTH}` }),
  ).run();
  // An earlier backup has no place for the guests in the added range.
  site.backup = service.backUp();
  if (outcome !== 'done') return outcome;
  for (const machine of machines) {
    await probe(network, site);
    if (stage.repairs.isKilled) return 'unfinished';
    stage.note('step', `${machine.name} follows ${network.name} to /${LENGTH}`);
    machine.dnsmasqs.get(network)!.prefixLength = LENGTH;
    await stage.wait(stage.between(500, 4000));
  }
  return stage.repairs.isKilled ? 'unfinished' : useAddedRange(network, site);
}

/** Asks for the former broadcast address and for an added one. */
async function probe(network: Network, { stage, admin, service, machines, profile }: Site): Promise<void> {
  const isGranted = async (ip: string) =>
    (await call('', () => admin.allocations.create({ network: network.name, ip }), 'invalid_address').run()) === 'done';
  const end = `${network.prefix}15`;
  const added = `${network.prefix}30`;
  const granted = [await isGranted(end), await isGranted(added)];
  // Neither a restore nor a dead host is waited for.
  if (service.ledger.log.some((event) => event.type === 'host_declared_dead' || 'restored_at' in event)) return;
  const hasFollowed = (host: string) =>
    machines.some((machine) => machine.host === host && machine.dnsmasqs.get(network)!.prefixLength === LENGTH);
  if (granted[0]) stage.fail('unserved address', `The former broadcast address ${end} is allocated`, end);
  if (granted[1] && !profile.hosts.every(hasFollowed)) {
    stage.fail('unserved address', `${added} is allocated before every host serves it`, added);
  }
}

/** Gives a VM that has no addresses yet some in the added range. */
function useAddedRange(network: Network, { stage, admin, service, profile }: Site): unknown {
  const isNew = ({ uuid }: { readonly uuid: string }) => service.ledger.grantsOf(uuid).length === 0;
  const vm = stage.any(profile.vms.filter((each) => isNew(each) && each.nics[0]!.network === network));
  if (!vm) return 'no new VM';
  const nics = [{ ...nicsOf(vm)[0]!, ips: [`${network.prefix}${stage.between(16, 20)}`] }];
  return call('', () => admin.vms.set(vm.uuid, { nics }), 'invalid_address').run();
}

export const GROW: Step = step(
  'grow a network',
  1.5,
  ({ profile, service }) => (service.run ? profile.networks : []),
  (network, site) => ({ text: network.name, run: () => grow(network, site) }),
);
