import { HOST_PROBLEM_CODES } from '../../api/values/vm-problems.ts';
import { explainLostQuorum } from '../../base/lost-quorum.ts';
import type { Attention, AttentionKind } from '../../client/attention.ts';
import type { Summary } from '../../client/client.ts';
import { counted } from '../parts.tsx';
import { linkTo } from '../route.ts';
import type { FacetSelection } from './facets.tsx';
import { fullestLinkOf } from './fullest.tsx';

/** A problem and its remedy, as the overview shows them. */
export interface ProblemRow {
  readonly problem: string;
  /** What to do, in words. */
  readonly advice?: string;
  /** The command to run, for a problem that the console cannot solve. It follows the advice. */
  readonly command?: string;
  /** The page on which the user can act. */
  readonly link?: readonly [title: string, href: string];
  /** Set if no VM is at risk yet. */
  readonly canWait?: boolean;
  /** Set if the user can end the problem with Resume. */
  readonly isWait?: boolean;
}

/** A row names at most this many hypervisors. */
const NAMED = 3;

/** Returns the rows for the problems of a site, the urgent ones first. */
export function problemRowsOf(items: readonly Attention[], summary: Summary, selection: FacetSelection): ProblemRow[] {
  return [...serviceRowsOf(summary), ...items.flatMap((item) => rowOf(item, selection) ?? [])];
}

/** Returns the rows for a service that is not ready, which `ippool status` reports in its heading instead. */
function serviceRowsOf({ status, reason, cluster, lost_quorum }: Summary): ProblemRow[] {
  if (lost_quorum) {
    const { problem, advice } = explainLostQuorum(lost_quorum);
    return [{ problem, advice: `${advice}.` }];
  }
  const rows: ProblemRow[] = [];
  if (status !== 'healthy') {
    rows.push({ problem: `The service is ${status}: ${reason ?? 'see its log'}`, command: 'ippool doctor' });
  }
  if (cluster?.has_leader === false) {
    rows.push({ problem: 'The cluster has no leader', command: 'ippool cluster status' });
  }
  return rows;
}

function rowOf(item: Attention, selection: FacetSelection): ProblemRow | undefined {
  const { kind, problem, command, count = 0, subjects = [], meant } = item;
  // The lists that these rows link to cannot filter by a network's tenant or label.
  const { vrf = '', account = '' } = selection;
  const [subject = ''] = subjects;

  const hostsThat = (state: string) =>
    `${counted(count, 'hypervisor is', 'hypervisors are')} ${state}${count > NAMED ? '' : `: ${subjects.join(', ')}`}`;
  const networksThat = (state: string) => `${counted(count, 'network is', 'networks are')} ${state}`;
  const hypervisors = ['View hypervisors', linkTo('hypervisors')] as const;
  const networks = ['View networks', fullestLinkOf(selection)] as const;
  const drift = ['View drift', linkTo('drift', undefined, { severity: 'critical', vrf, account })] as const;
  const conflict = ['View conflict', linkTo('drift', undefined, { kind: 'mac_mismatch', vrf, account })] as const;
  const ofCluster: ProblemRow = { problem, command, link: ['View nodes', linkTo('reports', 'summary')] };

  // Omit a command that only shows details, because the link leads to the same details.
  const isCure = !/^ippool (?:why|show|drift show) /.test(command);
  const ofVm: ProblemRow = {
    problem,
    advice:
      item.remedy === undefined
        ? "The VM's diagnosis has the cause and the remedy."
        : `${item.remedy}${isCure ? ':' : '.'}`,
    ...(isCure && { command }),
    link: ['View VM', linkTo('vms', subject)],
  };
  const ofNetwork: ProblemRow = {
    problem,
    ...(item.remedy && { advice: `${item.remedy}:` }),
    command,
    link: subject ? ['View network', linkTo('networks', subject)] : networks,
  };
  const ofWait: ProblemRow = { problem, advice: `${item.remedy ?? ''}.`, link: hypervisors, isWait: true };
  const ofCheck: ProblemRow = {
    problem,
    advice: `${item.remedy ?? ''}:`,
    command,
    link: ['View findings', linkTo('reports', 'checks')],
  };

  const rows: Record<AttentionKind, ProblemRow | undefined> = {
    replaced_service: { problem, command },
    offers_awaited: ofWait,
    address_conflict: command.startsWith('ippool drift')
      ? {
          problem,
          advice: `${item.remedy ?? 'Stop the other device, or give it a different address'}.`,
          link: conflict,
        }
      : ofVm,
    conflict_accepted: { problem, advice: 'An operator has accepted it, so it raises no alarm. See', command },
    disputed_address: ofCheck,
    duplicate_mac: ofCheck,
    // A limited token may never read the cluster's state, so this would be a permanent false alarm.
    cluster_unknown: undefined,
    member_unhealthy: ofCluster,
    database_nearly_full: ofCluster,
    two_nodes: { problem, command },
    host_token_refused: { problem, command },
    hosts_awaited: ofWait,
    hosts_offline: {
      problem: hostsThat('offline'),
      advice: `${item.remedy ?? 'Start the agent'}. If the machine is gone for good, declare it dead and move its VMs.`,
      link: hypervisors,
    },
    hosts_not_in_step: {
      problem: hostsThat('out of step'),
      advice: 'DHCP and DNS do not match the allocations there. Fix the problem that the agent reports.',
      link: hypervisors,
    },
    wrong_lease: ofVm,
    port_filter: ofVm,
    wrong_address: ofVm,
    runs_twice: ofVm,
    guest_problem: subject === '' ? { problem, command } : ofVm,
    dhcp_fault: ofVm,
    dns_fault: ofVm,
    duplicate_name: ofVm,
    start_refused: ofVm,
    guest_silent: ofVm,
    vms_on_dead_host: {
      problem: `${counted(count, 'VM is', 'VMs are')} left on the dead hypervisor ${subject}`,
      advice: 'A VM cannot start until you move it to another hypervisor.',
      link: hypervisors,
    },
    vms_on_unknown_host: {
      problem: `${counted(count, 'VM is', 'VMs are')} assigned to ${subject}, but no agent has registered under that name`,
      ...(meant === undefined
        ? {
            advice: `${item.remedy ?? 'A VM gets no address there. Move it to the right hypervisor, or set up the agent'}.`,
          }
        : { advice: `${item.remedy ?? ''}:`, command }),
      link: ['View VMs', linkTo('vms', undefined, { host: subject })],
    },
    networks_full: ofNetwork,
    pools_full: ofNetwork,
    networks_nearly_full: item.remedy
      ? ofNetwork
      : {
          problem: networksThat('nearly full'),
          advice: 'Release unused addresses, grow the network, or add another.',
          link: networks,
        },
    host_mostly_missing: { problem, advice: `${item.remedy ?? ''}:`, command },
    vms_missing: {
      problem: `${counted(count, 'address', 'addresses')} may have leaked`,
      advice: 'Check that each VM that was not found is really gone, and then release its addresses.',
      link: ['View addresses', linkTo('allocations', undefined, { missing: 'true', vrf, account })],
    },
    critical_drift: {
      ...(subject === ''
        ? {
            problem,
            advice: 'The real network differs from ippool. Remedy each difference, or ignore it.',
          }
        : { problem, advice: `${item.remedy ?? ''}:`, command }),
      link: drift,
    },
    sync_failed: { problem, command },
    proposals_pending: {
      problem: `${counted(count, 'proposal waits', 'proposals wait')} for approval`,
      advice: 'Nothing changes until an approver has decided.',
      link: ['View proposals', linkTo('proposals', undefined, { status: 'pending' })],
    },
  };

  // For a limited token, the service reports a host's problem as a problem of that host's VMs.
  const isOfVm = !item.isWait && item.count === undefined && HOST_PROBLEM_CODES.some((code) => code === kind);
  const row = isOfVm ? ofVm : rows[kind];
  return row && { ...row, canWait: item.severity !== 'error' };
}
