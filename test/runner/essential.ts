import { needsOnlyNode } from './tiers.ts';

/**
 * The tests that CI runs first, and never stops for lack of time. They must end well within the time of a run on a machine of half
 * the usual speed. An entry is the beginning of a path.
 */
export const ESSENTIAL: readonly string[] = [
  // Programs and data of earlier releases
  'test/agent/state-fixtures.',
  'test/compatibility/',
  'test/libvirt/mixes',

  // No address is shared or lost, whatever fails
  'test/faults/',
  'test/provider/fake/',
  'test/cli/journal-repair.',
  'test/store/etcd/conformance.',
  'test/store/journal/',
  'test/store/postgres/conformance.',
  'test/store/postgres/subscription.',
  'test/http/requests/',
  'test/pool/',
  'test/service/',

  // A VM starts with its address
  'test/agent/agent.',
  'test/agent/duplicates.',
  'test/agent/failover.',
  'test/agent/fenced.',
  'test/agent/guests.',
  'test/agent/libvirt/',
  'test/agent/proxmox/reconciler.',
  'test/agent/proxmox/takeovers.',
  'test/agent/renumbering.',
  'test/agent/reshaping.',
  'test/agent/restore.',
  'test/compose/dnsmasq.',
  'test/config-files/vm-hook.',
  'test/config-files/vm-run.',
  'test/dnsmasq/dhcp.',
  'test/dnsmasq/load.',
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
  'test/setup/tarball.',

  // A sample of the other features
  'test/api/dry-run.',
  'test/cli/plan-again.',
  'test/http/limits/redis.',
  'test/integration/netbox/clients.',
  'test/site-dns/bind.',
  'test/web/addresses.',
  'test/web/console.',
  'test/webhooks/restore.',
];

/** The extended tests are essential too: only their cost keeps them out of `npm test`. */
export function isEssential(file: string): boolean {
  return needsOnlyNode(file) || ESSENTIAL.some((start) => file.startsWith(start));
}
