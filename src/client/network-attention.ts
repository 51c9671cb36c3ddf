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

/** @param unlistedDrifts how many of the critical drifts have no row of their own */
export function networkAttention(summary: Summary, unlistedDrifts = summary.critical_drift): NetworkProblem[] {
  const { shortages, missing, pending_proposals } = summary;
  return [
    ...shortageProblems(shortages),
    ...counted('vms_missing', 'Addresses of VMs that no longer seem to exist', missing, 'ippool list --missing'),
    ...driftProblems(summary, unlistedDrifts),
    ...counted(
      'proposals_pending',
      'Proposals awaiting approval',
      pending_proposals,
      'ippool proposal list --status pending',
    ),
  ];
}

function driftProblems({ drift_example, critical_drift }: Summary, count: number): NetworkProblem[] {
  if (count <= 0) return [];

  // The total includes the drifts that have their own rows, because the command lists those too.
  const total = `ippool has found ${plural(critical_drift, 'critical difference')} in all`;
  const problem = drift_example !== undefined && count > 1 ? `${drift_example}. ${total}` : (drift_example ?? total);
  return [{ kind: 'critical_drift', problem, command: 'ippool drift list --severity critical', count }];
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
