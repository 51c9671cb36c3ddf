import { needsOnlyNode } from './tiers.ts';

/**
 * The tests that CI runs first, and never stops for lack of time. They must end well within the time of a run on a machine of half
 * the usual speed. An entry is the beginning of a path.
 */
export const ESSENTIAL: readonly string[] = [
  // Programs and data of earlier releases
  'test/features/hypervisors/agent/state-fixtures.',
  'test/compatibility/',
  'test/libvirt/mixes',

  // No address is shared or lost, whatever fails
  'test/faults/',
  'test/features/clouds/provider/fake/',
  'test/cli/journal-repair.',
  'test/features/cluster/etcd/conformance.',
  'test/core/store/journal/',
  'test/features/cluster/postgres/conformance.',
  'test/features/cluster/postgres/subscription.',
  'test/server/http/requests/',
  'test/core/pool/',
  'test/core/engine/',
  'test/features/hypervisors/hosts/',
  'test/features/hypervisors/why/',
  'test/features/ipam/reports/',
  'test/server/round-trip/',

  // A VM starts with its address
  'test/features/hypervisors/agent/agent.',
  'test/features/hypervisors/agent/duplicates.',
  'test/features/hypervisors/agent/failover.',
  'test/features/hypervisors/agent/fenced.',
  'test/features/hypervisors/agent/guests.',
  'test/features/hypervisors/agent/libvirt/',
  'test/features/hypervisors/agent/proxmox/reconciler.',
  'test/features/hypervisors/agent/proxmox/takeovers.',
  'test/features/hypervisors/agent/renumbering.',
  'test/features/hypervisors/agent/reshaping.',
  'test/features/hypervisors/agent/restore.',
  'test/server/wiring/dnsmasq.',
  'test/config-files/vm-hook.',
  'test/config-files/vm-run.',
  'test/features/hypervisors/dnsmasq/dhcp.',
  'test/features/hypervisors/dnsmasq/load.',
  'test/libvirt/changes.',
  'test/libvirt/fenced.',
  'test/libvirt/first-vm.',
  'test/libvirt/force.',
  'test/libvirt/memory.',
  'test/libvirt/migration.',
  'test/proxmox/cluster.',

  // Installing ippool, and following the manual
  'test/container/image.',
  'test/docs/guides.',
  'test/docs/production.',
  'test/real-host/cron.', // the cheapest test with real systemd and the package
  'test/install/tarball.',

  // A sample of the other features
  'test/api/dry-run.',
  'test/cli/plan-again.',
  'test/server/http/limits/redis.',
  'test/server/integration/netbox/clients.',
  'test/features/hypervisors/site-dns/bind.',
  'test/web/addresses.',
  'test/web/console.',
  'test/server/webhooks/restore.',
];

/** The extended tests are essential too: only their cost keeps them out of `npm test`. */
export function isEssential(file: string): boolean {
  return needsOnlyNode(file) || ESSENTIAL.some((start) => file.startsWith(start));
}
