import type { ProviderProposal } from '../../drift/proposals/proposal.ts';
import { subnetOf } from '../../drift/realizations/realization.ts';
import { subnetKey } from '../../drift/realizations/table.ts';
import { findAllocated } from './decide-creation.ts';
import { type RealizationOptions, SELF } from './options.ts';

/** Returns the reason why the plan no longer needs a proposal, or undefined if the proposal may start. */
export function findVeto(
  { pool, records, table, visibility }: RealizationOptions,
  { made }: ProviderProposal,
): string | undefined {
  const { action, proposal } = made;
  const { realizations } = table;
  const { block, cidr } = action;

  const network = block === undefined ? undefined : pool.find(block);
  if (block !== undefined && !network) return `The network ${block} is deleted`;
  if (network && network.cidrText !== cidr) return `The network ${network.id} no longer has ${cidr}`;

  const { block: owner, reserved = [] } = realizations.byProposal.get(proposal) ?? {};
  const taken = action.kind === 'create_subnet' ? findAllocated(network, reserved) : undefined;
  if (taken !== undefined) return `${action.provider} reserves ${taken} for itself, but that address is now allocated`;
  if (action.kind !== 'delete_subnet' && action.kind !== 'remove_range') return undefined;
  if (network && network.count > 0) return `The network ${network.id} has allocations again`;

  const key = subnetKey(action);
  const realized = [...realizations.all.values()].filter((each) => {
    const id = each.subnet === action.subnet ? subnetOf(each) : undefined;
    return id && subnetKey(id) === key;
  });
  const users = [...realized, ...records.linksOf(key)].flatMap((each) =>
    each.block === owner ? [] : (pool.find(each.block) ?? []),
  );

  // A network that was added after the proposal has no link yet, so match it by its CIDR. The match may be in another VRF, but it is safer
  // to withdraw the proposal by mistake than to carry it out by mistake.
  const newer = visibility.named(SELF, cidr).filter(({ updated_at }) => owner === undefined && updated_at >= made.at);
  const user = [...users, ...newer].find(({ cidrText }) => action.kind === 'delete_subnet' || cidrText === cidr);
  return (
    user && `The network ${user.id} stands for ${user.cidrText} of this subnet: decommission or delete that instead`
  );
}
