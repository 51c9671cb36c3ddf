import { CLUSTER_ENDPOINTS, type Endpoint, listEndpoints, NODE_ENDPOINTS } from '../../src/api/endpoints.ts';
import { anchor, code } from './markdown.ts';

/** The calls that share a page of the API reference. */
export interface Area {
  /** The page's file name, without `.md`. */
  readonly name: string;
  readonly title: string;
  /** Markdown, with links relative to docs/reference/api/. */
  readonly intro: string;
  /** Matches the start of the paths, after `/api/v1/` and `networks/{network}/`. */
  readonly paths: RegExp;
}

export const ENDPOINTS: readonly Endpoint[] = listEndpoints({ ...NODE_ENDPOINTS, ...CLUSTER_ENDPOINTS });

export const AREAS: readonly Area[] = [
  {
    name: 'hook',
    title: 'Hook calls',
    intro:
      'The calls of a [hook](../../guides/hook.md), or of [your own program](../../start/own-program.md). See also [Allocation rules](../allocations.md).',
    paths: /^(ip\/|reconcile|hook\/)/,
  },
  {
    name: 'vms',
    title: 'VMs',
    intro:
      '[Declarations](../allocations.md#declarations) explains what a PUT keeps and releases. See also [Configure a guest](../../guides/guest-config.md).',
    paths: /^vms/,
  },
  {
    name: 'hosts',
    title: 'Hosts and agents',
    intro:
      '[The agent](../../guides/agent.md) explains held addresses, dead hosts, and what the token of a host can do.',
    paths: /^(hosts|hypervisors|resume|fenced-groups|filter-exemptions)/,
  },
  {
    name: 'allocations',
    title: 'Allocations and reservations',
    intro: '[Allocation rules](../allocations.md) explains ranges, leases, waiting, claims, and floating addresses.',
    paths: /^(allocations|reservations)/,
  },
  {
    name: 'networks',
    title: 'Networks',
    intro: '[Network rules](../networks.md) explains the settings, and what happens when a network changes.',
    paths: /^(networks|restore|decommission|split|merge|resize|move)/,
  },
  {
    name: 'containers',
    title: 'Containers',
    intro: 'Add and change containers with the [network calls](networks.md). See also [Carve](../networks.md#carve).',
    paths: /^(children|blocks)/,
  },
  {
    name: 'planning',
    title: 'Plans and renumbering',
    intro: 'See the guides to [planning](../../guides/planning.md) and [renumbering](../../guides/renumbering.md).',
    paths: /^(plans|renumbering)/,
  },
  {
    name: 'search',
    title: 'Search',
    intro: '[Search and reports](../reports.md) explains the results.',
    paths: /^(search|addresses|map)/,
  },
  {
    name: 'reports',
    title: 'Reports and checks',
    intro: '[Search and reports](../reports.md) and [Health checks](../health-checks.md) explain the results.',
    paths: /^(stats|usage|forecast|summary|report|check|recommendations|verify|jobs|dns)/,
  },
  {
    name: 'history',
    title: 'History, events, and webhooks',
    intro: '[Events and webhooks](../events.md) explains streaming and delivery.',
    paths: /^(history|audit|events|activity|webhooks)/,
  },
  {
    name: 'transfer',
    title: 'Import, export, and backup',
    intro:
      'See the guides to [import](../../guides/import.md), [export](../../guides/export.md), and [backup](../../operate/backup.md).',
    paths: /^(import|export|backup)/,
  },
  {
    name: 'access',
    title: 'Tokens and tenants',
    intro:
      "See [Tokens](../../operate/security.md) and [Tenants](../../operate/tenants.md). Until the first token exists, only the service's own machine can make these calls.",
    paths: /^(tokens|tenants)/,
  },
  {
    name: 'providers',
    title: 'Accounts and providers',
    intro:
      'See [Clouds](../../guides/clouds.md). A token that is limited to networks, a tenant, or a host cannot use providers or discovery.',
    paths: /^(accounts|provider|discovery)/,
  },
  { name: 'drift', title: 'Drift', intro: 'See [Drift](../../concepts/drift.md).', paths: /^drift/ },
  {
    name: 'proposals',
    title: 'Proposals, policies, and freezes',
    intro: 'See [Proposals](../../concepts/proposals.md).',
    paths: /^(proposals|policies|freezes)/,
  },
  {
    name: 'service',
    title: 'Probes and cluster',
    intro:
      'See [Monitoring](../../operate/monitoring.md). The cluster calls exist only in a [cluster](../../operate/etcd.md).',
    paths: /^(health|openapi|cluster|nodes|\/metrics|\/livez|\/readyz|\/healthz)/,
  },
];

export function endpointsOf(area: Area): Endpoint[] {
  return ENDPOINTS.filter((endpoint) => areaOf(endpoint) === area);
}

/** @param folder the path from the linking page to docs/reference/api/ */
export function linkTo(endpoint: Endpoint, folder = ''): string {
  return `[${code(endpoint.id)}](${folder}${areaOf(endpoint).name}.md#${anchor(endpoint.id)})`;
}

function areaOf({ id, path }: Endpoint): Area {
  const rest = path.replace(/^\/api\/v1\/(networks\/\{network\}\/)?/, '');
  const area = AREAS.find(({ paths }) => paths.test(rest));
  if (!area) throw new Error(`${id} is on no page of the API reference: add its path to scripts/docs/api-areas.ts`);
  return area;
}
