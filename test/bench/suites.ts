import type { Suite } from './suite.ts';

/** Loaded on demand, because some suites have additional dependencies. */
const SUITES = {
  http: async () => (await import('./http/suite.ts')).http,
  durable: async () => (await import('./durable/suite.ts')).durable,
  scale: async () => (await import('./scale/suite.ts')).scale,
  restart: async () => (await import('./restart/suite.ts')).restart,
  footprint: async () => (await import('./footprint/suite.ts')).footprint,
  memory: async () => (await import('./memory/suite.ts')).memory,
  soak: async () => (await import('./soak/suite.ts')).soak,
  bulk: async () => (await import('./bulk/suite.ts')).bulk,
  import: async () => (await import('./import/suite.ts')).importSuite,
  growth: async () => (await import('./growth/suite.ts')).growth,
  commands: async () => (await import('./commands/suite.ts')).commands,
  discovery: async () => (await import('./discovery/suite.ts')).discovery,
  cluster: async () => (await import('./cluster/suite.ts')).cluster,
  postgres: async () => (await import('./postgres/suite.ts')).postgres,
  churn: async () => (await import('./churn/suite.ts')).churn,
  peers: async () => (await import('./peers/suite.ts')).peers,
  compare: async () => (await import('./compare/suite.ts')).compare,
  instructions: async () => (await import('./instructions/suite.ts')).instructions,
  guard: async () => (await import('./guard/suite.ts')).guard,
  isolation: async () => (await import('./isolation/suite.ts')).isolation,
  boot: async () => (await import('./boot/suite.ts')).boot,
  hook: async () => (await import('./hook/suite.ts')).hook,
  fleet: async () => (await import('./fleet/suite.ts')).fleet,
  proxmox: async () => (await import('./proxmox/suite.ts')).proxmox,
  holds: async () => (await import('./holds/suite.ts')).holds,
  history: async () => (await import('./history/suite.ts')).history,
  sightings: async () => (await import('./sightings/suite.ts')).sightings,
  filter: async () => (await import('./filter/suite.ts')).filter,
  dnsmasq: async () => (await import('./dnsmasq/suite.ts')).dnsmasq,
  image: async () => (await import('./image/suite.ts')).image,
} satisfies Record<string, () => Promise<Suite>>;

export type SuiteName = keyof typeof SUITES;

export const SUITE_NAMES = Object.keys(SUITES) as readonly SuiteName[];

/** What runs when none is named. The others take long, or need programs that are not everywhere. */
export const USUAL: readonly SuiteName[] = ['http', 'durable', 'scale', 'restart', 'bulk'];

export function isSuiteName(text: string): text is SuiteName {
  return Object.hasOwn(SUITES, text);
}

export function loadSuite(name: SuiteName): Promise<Suite> {
  return SUITES[name]();
}
