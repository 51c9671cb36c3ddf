import type { Tier } from './tiers.ts';

/**
 * The sample of each long tier that CI runs; slow files come first. `scripts/test-setup.sh --short` installs what these files need.
 * The short integration tier also includes the tests of extended.ts.
 */
export const SHORT: Readonly<Record<Exclude<Tier, 'default'>, readonly string[]>> = {
  integration: [
    'test/libvirt/first-vm.integration.test.ts',
    'test/setup/tarball.integration.test.ts',
    'test/docs/guides.integration.test.ts',
    'test/docs/production.integration.test.ts',
    'test/store/postgres/conformance.integration.test.ts',
    'test/store/etcd/conformance.integration.test.ts',
    'test/web/console.integration.test.ts',
    'test/web/addresses.integration.test.ts',
    'test/site-dns/bind.integration.test.ts',
    'test/proxmox/cluster.integration.test.ts',
    'test/integration/netbox/clients.integration.test.ts',
    'test/service/core/large-changes.integration.test.ts',
    'test/service/core/large-commits.integration.test.ts',
    'test/service/core/interleaving.integration.test.ts',
    'test/service/core/hooks-during-commits.integration.test.ts',
    'test/service/core/pauses.integration.test.ts',
    'test/store/postgres/subscription.integration.test.ts',
    'test/dnsmasq/load.integration.test.ts',
    'test/dnsmasq/dhcp.integration.test.ts',
    'test/compose/dnsmasq.integration.test.ts',
    'test/config-files/vm-hook.integration.test.ts',
    'test/compatibility/hook.integration.test.ts',
    'test/agent/agent.integration.test.ts',
    'test/agent/duplicates.integration.test.ts',
    'test/agent/renumbering.integration.test.ts',
    'test/agent/reshaping.integration.test.ts',
    'test/agent/restore.integration.test.ts',
    'test/agent/libvirt/reconciler.integration.test.ts',
    'test/agent/libvirt/script.integration.test.ts',
    'test/service/hosts/hosts.integration.test.ts',
    'test/api/dry-run.integration.test.ts',
    'test/cli/plan-again.integration.test.ts',
    'test/compatibility/data/stores.integration.test.ts',
    'test/provider/proxy.integration.test.ts',
    'test/webhooks/restore.integration.test.ts',
    'test/provider/aws/provider.integration.test.ts',
    'test/provider/neighbor/provider.integration.test.ts',
    'test/http/limits/redis.integration.test.ts',
  ],
  faults: [
    'test/faults/cluster/etcd-short.faults.test.ts',
    'test/faults/powercut.faults.test.ts',
    // At their full size, these two check the roles and the tenant isolation of every endpoint.
    'test/http/access/scope.test.ts',
    'test/http/access/access.test.ts',
  ],
};
