import assert from 'node:assert/strict';
import type { Client } from '../../src/client/client.ts';
import { REUSED } from './sample.ts';
import { MAIL } from './sample-vms.ts';

/** Every page of the console over the sample data, by name: its URL, and the elements that show that it has loaded. */
export async function tourOf(client: Client): Promise<Readonly<Record<string, readonly [string, ...string[]]>>> {
  const [plan] = await client.plans.list();
  const [allocation] = (await client.search(REUSED.ip)).allocations;
  const { rows } = await client.proposals.page();
  const [pending, sent] = [2, 0].map((needed) => rows.find(({ required }) => required === needed));
  assert.ok(plan && allocation && pending && sent);
  return {
    overview: ['#/', '.first-to-fill', '.latest li', 'text=View hypervisors'],
    networks: ['#/networks', '.tree'],
    'networks-table': ['#/networks?view=table', '.list tbody'],
    network: ['#/networks/servers', '.addresses tbody'],
    'network-six': ['#/networks/net_alongnameassomes?state=free', '.addresses tr.free'],
    'network-map': ['#/networks/net_customers?tab=map', '.legend'],
    'network-usage': ['#/networks/net_build?tab=usage', '.chart canvas'],
    'network-settings': ['#/networks/servers?tab=settings', '.settings'],
    'network-changes': ['#/networks/net_build?tab=changes', '.changes li'],
    vms: ['#/vms?network=servers', '.inventory tbody'],
    vm: [`#/vms/${MAIL.id}`, '.guest-config pre', '.timeline li'],
    'new-vm': ['#/vms?network=servers&add=1', 'dialog select:has(option + option)'],
    hypervisors: ['#/hypervisors', '.step .pill'],
    container: ['#/networks/net_production', '.tree'],
    allocations: ['#/allocations?within=10.20.4.0%2F28', 'tbody'],
    history: [`#/allocations?text=${REUSED.ip}`, '.timeline li', 'tbody'],
    allocation: [`#/allocations/${allocation.id}`, '.timeline + .timeline'],
    import: ['#/import', '.drop'],
    'new-network': ['#/networks?add=1', 'dialog details'],
    plans: ['#/plans', 'tbody'],
    plan: [`#/plans/${plan.id}`, '.layout'],
    'new-plan': ['#/plans/new', '.requirement'],
    providers: ['#/discovery', '.sync'],
    'new-provider': ['#/discovery?add=1', 'dialog .field small'],
    accounts: ['#/discovery/accounts', '.links'],
    resources: ['#/discovery/resources', 'tbody summary'],
    syncs: ['#/discovery/jobs', 'th:has-text("Began")'],
    drift: ['#/drift', '.sides', '.severities .critical'],
    proposals: ['#/proposals', '.status.applied'],
    proposal: [`#/proposals/${pending.id}`, '.comments li'],
    'proposal-done': [`#/proposals/${sent.id}`, 'h1 .applied', '.sent li'],
    realization: [`#/networks/${String(pending.action.block)}`, '.realization', '.addresses tbody'],
    checks: ['#/reports/checks', '.remedy'],
    recommendations: ['#/reports/recommendations', '.remedy'],
    integrity: ['#/reports/integrity', '.list .empty'],
    reports: ['#/reports', '.panel + .panel canvas', '.donut'],
    summary: ['#/reports/summary', '.filling li', '.created i:not(.none)'],
    utilization: ['#/reports/utilization', 'tbody'],
    jobs: ['#/reports/jobs', 'tbody'],
    audit: ['#/audit?resource=net_loadbalancers', 'tbody'],
    access: ['#/access', '.list .empty'],
    roles: ['#/access/roles', '.roles'],
    api: ['#/api', 'main details:not(.command)'],
  };
}
