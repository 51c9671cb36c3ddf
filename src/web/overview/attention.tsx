import { NEARLY_FULL } from '../../api/percent.ts';
import type { ClusterStatus, Summary } from '../../client/client.ts';
import { counted } from '../parts.tsx';
import { linkTo } from '../route.ts';
import type { FacetSelection } from './facets.tsx';

interface Concern {
  readonly text: string;
  readonly href?: string;
  readonly isUrgent: boolean;
}

interface AttentionProps {
  readonly summary: Summary;
  readonly selection: FacetSelection;
  readonly cluster?: ClusterStatus;
}

/** The banner that says "All is well", or lists the problems that need attention. */
export function Attention({ summary, selection, cluster }: AttentionProps) {
  const concerns = [...concernsOf(summary, selection), ...(cluster ? concernsOfCluster(cluster) : [])];
  const isUrgent = concerns.some((concern) => concern.isUrgent);
  if (concerns.length === 0) {
    return (
      <p class="attention well" role="status">
        <strong>All is well</strong>
      </p>
    );
  }
  return (
    <p class={`attention ${isUrgent ? 'urgent' : 'soon'}`} role="status">
      <strong>{isUrgent ? 'Needs attention' : 'Worth a look'}</strong>
      {concerns.map(({ text, href }) => (href === undefined ? <span>{text}</span> : <a href={href}>{text}</a>))}
    </p>
  );
}

function concernsOf(
  {
    status,
    reason,
    levels,
    missing,
    critical_drift,
    address_conflicts = [],
    pending_proposals,
    hosts,
    refused_hosts = [],
    vms,
  }: Summary,
  { vrf = '', account = '' }: FacetSelection,
): Concern[] {
  const [nearly = 0, full = 0] = [NEARLY_FULL, 100].map(
    (level) => levels.find(({ percent }) => percent === level)?.networks,
  );
  const fullest = linkTo('networks', undefined, { view: 'table', sort: '-utilization_percent' });
  const found: Concern[] = [];
  if (status !== 'healthy') found.push({ text: `${status}: ${reason ?? 'see the log'}`, isUrgent: true });
  const href = linkTo('drift', undefined, { severity: 'critical', vrf, account });
  for (const { problem } of address_conflicts)
    found.push({ text: `Address conflict: ${problem}`, href, isUrgent: true });
  if (full > 0) found.push({ text: `${networks(full)} full`, href: fullest, isUrgent: true });
  if (hosts.out_of_step > 0) {
    const text = `${counted(hosts.out_of_step, 'hypervisor is', 'hypervisors are')} offline or out of step`;
    found.push({ text, href: linkTo('hypervisors'), isUrgent: true });
  }
  for (const name of refused_hosts)
    found.push({ text: `The token of hypervisor ${name} is refused: see ippool status`, isUrgent: true });
  const dead = vms?.hosts.filter((host) => host.status === 'dead' && host.vms > 0) ?? [];
  if (dead[0]) {
    const left = dead.reduce((sum, host) => sum + host.vms, 0);
    const where = dead.length === 1 ? `the dead hypervisor ${dead[0].name}` : counted(dead.length, 'dead hypervisor');
    const text = `${counted(left, 'VM is', 'VMs are')} left on ${where}`;
    found.push({ text, href: linkTo('hypervisors'), isUrgent: true });
  }
  const otherDrift = critical_drift - address_conflicts.length;
  if (otherDrift > 0) found.push({ text: counted(otherDrift, 'critical drift'), href, isUrgent: true });
  if (nearly > full) found.push({ text: `${networks(nearly - full)} nearly full`, href: fullest, isUrgent: false });
  if (missing > 0) {
    const text = counted(missing, 'address of a VM that is gone', 'addresses of VMs that are gone');
    found.push({ text, href: linkTo('allocations', undefined, { missing: 'true', vrf, account }), isUrgent: false });
  }
  if (pending_proposals > 0) {
    const text = `${counted(pending_proposals, 'proposal waits', 'proposals wait')} for approval`;
    found.push({ text, href: linkTo('proposals', undefined, { status: 'pending' }), isUrgent: false });
  }
  return found;
}

const networks = (count: number) => counted(count, 'network is', 'networks are');

function concernsOfCluster({ members, has_leader }: ClusterStatus): Concern[] {
  if (!has_leader) return [{ text: 'The cluster has no leader', isUrgent: true }];
  const down = members.filter(({ healthy }) => !healthy).map(({ node_id }) => node_id);
  const full = members.filter((member) => member.db_nearly_full).map(({ node_id }) => node_id);
  return [
    ...(down.length > 0 ? [{ text: `Member ${down.join(', ')} is not healthy`, isUrgent: true }] : []),
    ...(full.length > 0 ? [{ text: `The database of ${full.join(', ')} is nearly full`, isUrgent: true }] : []),
  ];
}
