import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { needsOnlyNode } from './tiers.ts';

const GUARANTEES = 'docs/concepts/guarantees.md';

/** So many other files count as essential for a commit: the first ones in its order. */
export const ESSENTIAL_BY_LOT = 5;

/** The compatibility tests, and a sample of the main features that the guarantees do not cite. */
const LISTED: readonly string[] = [
  'test/compatibility',
  'test/agent/agent.integration.test.ts',
  'test/agent/duplicates.integration.test.ts',
  'test/agent/failover.integration.test.ts',
  'test/agent/fenced.integration.test.ts',
  'test/agent/guests.integration.test.ts',
  'test/agent/proxmox/reconciler.integration.test.ts',
  'test/agent/proxmox/takeovers.integration.test.ts',
  'test/agent/renumbering.integration.test.ts',
  'test/agent/reshaping.integration.test.ts',
  'test/agent/restore.integration.test.ts',
  'test/agent/state-fixtures.integration.test.ts',
  'test/api/dry-run.integration.test.ts',
  'test/cli/journal-repair.integration.test.ts',
  'test/cli/plan-again.integration.test.ts',
  'test/compose/dnsmasq.integration.test.ts',
  'test/config-files/vm-hook.integration.test.ts',
  'test/container/image.integration.test.ts',
  'test/dnsmasq/dhcp.integration.test.ts',
  'test/dnsmasq/load.integration.test.ts',
  'test/docs/guides.integration.test.ts',
  'test/docs/production.integration.test.ts',
  'test/faults/lock.integration.test.ts',
  'test/faults/torn.integration.test.ts',
  'test/http/limits/redis.integration.test.ts',
  'test/integration/netbox/clients.integration.test.ts',
  'test/proxmox/cluster.integration.test.ts',
  'test/setup/tarball.integration.test.ts',
  'test/site-dns/bind.integration.test.ts',
  'test/store/etcd/conformance.integration.test.ts',
  'test/store/postgres/conformance.integration.test.ts',
  'test/store/postgres/subscription.integration.test.ts',
  'test/web/addresses.integration.test.ts',
  'test/web/console.integration.test.ts',
  'test/webhooks/restore.integration.test.ts',
];

/** The files and folders whose tests CI runs for every commit: those that the guarantees link to, and the list above. */
export function essentialPaths(): string[] {
  const links = readFileSync(GUARANTEES, 'utf8').matchAll(/\]\(([^)#]+?)\/?[)#]/g);
  const cited = [...links].map(([, link = '']) => join(dirname(GUARANTEES), link));
  return [...new Set([...cited.filter((path) => path.startsWith('test/')), ...LISTED])];
}

/** The tests of extended.ts are essential too: only their cost keeps them out of `npm test`. */
export function isEssential(file: string, paths: readonly string[]): boolean {
  return needsOnlyNode(file) || paths.some((path) => file === path || file.startsWith(`${path}/`));
}
