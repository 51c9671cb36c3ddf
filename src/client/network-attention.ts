// The problems of networks that `ippool status` and the console's overview list.
import { NEARLY_FULL } from '../api/wording/percent.ts';
import { plural } from '../base/plural.ts';
import type { WithRemedy } from '../base/remedy.ts';
import type { Summary } from './client.ts';

interface NetworkProblem extends WithRemedy {
  readonly kind:
    'networks_full' | 'pools_full' | 'networks_nearly_full' | 'vms_missing' | 'critical_drift' | 'proposals_pending';
  readonly problem: string;
  readonly command: string;
  readonly count: number;
  /** The IDs of the networks that the problem names. */
  readonly subjects?: readonly string[];
}

type Shortages = Summary['shortages'];

const FULLEST = 'ippool stats --sort utilization_percent --reverse';
const NEARLY = `Networks at least ${NEARLY_FULL}% full`;

export function networkAttention(summary: Summary): NetworkProblem[] {
  const { shortages, missing, critical_drift, pending_proposals } = summary;
  return [
    ...shortageProblems(shortages),
    ...counted('vms_missing', 'Addresses of VMs that no longer seem to exist', missing, 'ippool list --missing'),
    ...counted('critical_drift', 'Critical drift', critical_drift, 'ippool drift list --severity critical'),
    ...counted(
      'proposals_pending',
      'Proposals awaiting approval',
      pending_proposals,
      'ippool proposal list --status pending',
    ),
  ];
}

/** Words the problem of critical drift for people. Piped output keeps "Critical drift: 1", because scripts may look for it. */
export function withOwnSentence<
  T extends { readonly kind: string; readonly problem: string; readonly count?: number | undefined },
>(item: T, { drift_example, critical_drift }: Summary): T {
  if (item.kind !== 'critical_drift' || item.count === undefined) return item;
  // The item's count leaves out conflicts, which have their own rows. The total is shown, because the list of drift includes them.
  const total = `ippool has found ${plural(critical_drift, 'critical difference')} in all`;
  if (drift_example === undefined) return { ...item, problem: total };
  return { ...item, problem: item.count > 1 ? `${drift_example}. ${total}` : drift_example };
}

function shortageProblems({
  full_networks,
  full_pools,
  little_room,
  nearly_full_networks,
}: Shortages): NetworkProblem[] {
  const each = (
    kind: NetworkProblem['kind'],
    { count, first }: Shortages['full_pools'],
    more: string,
    command: string,
  ) => [
    ...first.map(({ network_id, problem, remedy, command }) => ({
      kind,
      problem,
      remedy,
      command,
      count: 1,
      subjects: [network_id],
    })),
    ...counted(kind, more, count - first.length, command),
  ];

  const { count, first } = nearly_full_networks;
  const subjects = first.map(({ network_id }) => network_id);
  const names = [...first.map(({ title }) => title), ...(count > first.length ? ['and others'] : [])].join(', ');
  const nearly = counted(
    'networks_nearly_full',
    NEARLY,
    count,
    count === 1 ? `ippool stats ${subjects.join()}` : FULLEST,
  );

  return [
    ...each('networks_full', full_networks, 'More full networks', 'ippool check'),
    ...each('pools_full', full_pools, 'More full pools', 'ippool pool list'),
    ...each('networks_nearly_full', little_room, 'More nearly full networks and pools', 'ippool stats --sort fits'),
    ...nearly.map((item) => ({ ...item, problem: `${item.problem}, namely ${names}`, subjects })),
  ];
}

function counted(kind: NetworkProblem['kind'], what: string, count: number, command: string): NetworkProblem[] {
  return count > 0 ? [{ kind, problem: `${what}: ${count}`, command, count }] : [];
}
