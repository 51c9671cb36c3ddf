import type { Metric } from '../http/metrics/sample.ts';
import type { Scope } from '../../core/engine/scope/scope.ts';
import type { Hosts } from '../../features/hypervisors/hosts/hosts.ts';

const SELF: Scope = { actor: 'ippool', requestId: 'metrics' };

/** The metrics of the hosts that run an agent. */
export function hostMetrics(hosts: Hosts): Metric[] {
  return [
    {
      name: 'ippool_host_online',
      help: "1 if a host's agent has reported recently, otherwise 0",
      type: 'gauge',
      read: () =>
        hosts
          .list(SELF)
          .filter(({ status }) => status !== 'dead')
          .map(({ name, status }) => ({ labels: { host: name }, value: Number(status === 'online') })),
    },
    {
      name: 'ippool_host_in_step',
      help: "1 if a host's DHCP and DNS match the allocations, otherwise 0",
      type: 'gauge',
      read: () =>
        hosts
          .list(SELF)
          .filter(({ status }) => status === 'online')
          .map(({ name, isInStep }) => ({ labels: { host: name }, value: Number(isInStep) })),
    },
    {
      name: 'ippool_filter_finding',
      help: 'Always 1: a guest has recently used an address or MAC that is not its own, or has acted as a DHCP server or router',
      type: 'gauge',
      read: () =>
        hosts.list(SELF).flatMap(({ name: host, filterFindings = [] }) => {
          const all = filterFindings.map(({ vm_id, kind, mac, ip = mac, owner = '', blocked }) => ({
            host,
            vm_id,
            kind,
            used: ip,
            owner,
            blocked: String(blocked),
          }));
          // Remove samples with identical labels, which occur if a guest uses one address with several MACs.
          return [...new Map(all.map((labels) => [JSON.stringify(labels), { labels, value: 1 }])).values()];
        }),
    },
  ];
}
