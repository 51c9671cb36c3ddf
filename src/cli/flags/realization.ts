import type { Realization } from '../../client/client.ts';
import { plural } from '../../base/plural.ts';
import type { Flag } from '../parse/flag.ts';
import { defined, type Input, flagError } from '../parse/input.ts';
import type { Output } from '../output/output.ts';
import { printable } from '../output/printable.ts';
import { providerFlag } from './provider-flag.ts';

export const APPLY_FLAGS: readonly Flag[] = [
  {
    name: 'apply',
    kind: 'switch',
    help: 'Create the proposal; without this flag, a change that needs one is a dry run',
  },
  { name: 'reason', kind: 'text', help: 'Reason, shown to the approvers' },
];

/** The flags for networks that get subnets at a provider. */
export const PLACEMENT_FLAGS: readonly Flag[] = [
  { name: 'realize', kind: 'switch', help: 'Propose a subnet at a provider; --no-realize stops managing the subnet' },
  providerFlag('With --realize: the provider'),
  { name: 'provider-network', kind: 'text', help: 'With --realize: the VPC, if several match' },
  { name: 'zone', kind: 'text', help: 'With --realize: the zone' },
  ...APPLY_FLAGS,
];

export const REALIZATION_FLAGS: readonly Flag[] = [
  ...PLACEMENT_FLAGS,
  { name: 'range-of', kind: 'text', help: "With --realize: add it as a secondary range to this network's subnet" },
];

export function placementIn(input: Input) {
  return defined({
    realize: input.switch('realize'),
    provider: input.text('provider'),
    provider_network: input.text('provider-network'),
    zone: input.text('zone'),
    dry_run: input.on('apply') ? false : undefined,
    reason: input.text('reason'),
  });
}

/** @throws PoolError `usage` for a flag that the server would ignore */
export function realizationIn(input: Input) {
  const stray = ['provider', 'provider-network', 'zone', 'range-of'].find((flag) => input.text(flag) !== undefined);
  if (stray !== undefined && !input.on('realize')) throw flagError(stray, 'has no effect without --realize');
  return { ...placementIn(input), ...defined({ range_of: input.text('range-of') }) };
}

/** Returns the lines that describe a network's subnet at a provider, for `Output.value`. */
export function realizationFacts(realization: Realization | undefined): [string, string | undefined][] {
  if (!realization) return [];
  const { state, provider, subnet, range_of, proposal, problem } = realization;
  return [
    ['Realization', `${state.replace('_', ' ')} at ${provider}`],
    ['Subnet', subnet ?? undefined],
    ['Range of', range_of ?? undefined],
    ['Proposal', proposal ?? undefined],
    ['Problem', problem ?? undefined],
  ];
}

interface Proposed {
  /** The ID of the proposal, or null in a dry run that would create it. */
  readonly proposal: string | null;
  readonly confirmation?: Realization['confirmation'] | null;
}

/** Prints each proposal that was created, or would be in a dry run, with its calls to the provider. */
export async function confirmProposals(
  out: Output,
  proposed: readonly (Proposed | undefined)[],
  isDryRun: boolean,
): Promise<void> {
  if (out.isJson) return;
  for (const { proposal, confirmation } of proposed.flatMap((each) => each ?? [])) {
    if (!confirmation) continue;
    const { description, calls, required } = confirmation;
    await out.line(printable(`${proposal ?? 'It would propose'}: ${description}`));
    for (const { operation, detail } of calls) await out.line(printable(`  ${operation} ${detail}`));
    await out.line(`  It needs ${required === 0 ? 'no approval' : plural(required, 'approval')}.`);
  }
  const warnings = new Set(proposed.flatMap((each) => each?.confirmation?.warning ?? []));
  for (const warning of warnings) await out.line(printable(warning));
  if (isDryRun) await out.line('Nothing was changed. Add --apply to do it.');
}
