import { fileURLToPath } from 'node:url';
import { sleep } from '../../../src/base/timing/retry.ts';
import type { Options } from '../options.ts';
import { Servers } from '../servers.ts';
import { formatNumber, formatSpread, spreadOf } from '../spread.ts';
import type { Progress, Suite } from '../suite.ts';
import { cpuPerStart, type Figures, longestWait, measureAgents, measureOldAgents } from './scenarios.ts';
import { Site, type SiteOptions } from './site.ts';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
const REAL_AGENTS = 3;
const FEW_HOSTS = 10;
/** One period of the agents' reports; milliseconds. */
const STEADY_MS = 30_000;

interface Part {
  readonly title: string;
  /** The rounds of this build, and those of the build that `--against` names. */
  readonly builds: readonly (readonly Figures[])[];
}

/** Many hypervisors on one server: light stand-ins for their agents, and a few real ones. */
export const fleet: Suite<readonly Part[]> = {
  async measure(options, progress) {
    const parts: Part[] = [];
    for (const [name, measure] of Object.entries({
      connect: measureConnecting,
      rush: measureRushes,
      steady: measureSteady,
    })) {
      if (options.only?.test(name) ?? true) parts.push(await measure(options, progress));
    }
    return parts;
  },
  tables: (parts) =>
    parts.map(({ title, builds: [own = [], other] }) => ({
      title,
      head: ['', 'this build', ...(other ? ['other build', 'this ÷ other'] : [])],
      rows: Object.keys(own[0] ?? {}).map((name) => {
        const [ours, theirs] = [own, other].map((rounds) => rounds?.map((figures) => figures[name]!));
        const columns = theirs ? [ours!, theirs, ours!.map((value, round) => value / theirs[round]!)] : [ours!];
        return [name, ...columns.map(spreadOf).map((spread) => formatSpread(spread, spread.median < 20 ? 2 : 0))];
      }),
      notes: [
        'Ten more VMs start each second. A start is one request to the service, on a new connection and without TLS.',
      ],
    })),
};

function measureConnecting(options: Options, progress: Progress): Promise<Part> {
  const { hosts, allocations: vms, rounds, quick } = options;
  const real = Math.min(quick ? 1 : REAL_AGENTS, hosts - 1);
  progress('adding hosts and VMs');
  return withSites(options, [{ hosts, real, vms }], async (sites) => {
    const builds = sites.map((): Figures[] => []);
    for (let round = 1; round <= rounds; round++) {
      progress(`connecting, round ${round} of ${rounds}`);
      for (const [index, [site]] of sites.entries()) {
        builds[index]!.push({ ...(await measureAgents(site!)), ...(await measureOldAgents(site!)) });
      }
    }
    return { title: `Connecting ${formatNumber(hosts, 0)} agents, with ${formatNumber(vms, 0)} VMs`, builds };
  });
}

/** The sites take turns, so that one's agents do not take the cores from the other's server. */
function measureRushes(options: Options, progress: Progress): Promise<Part> {
  const { many, vms, sizes } = fewAndMany(options);
  return withSites(options, sizes, async (sites) => {
    const builds = sites.map((): Figures[] => []);
    for (let round = 1; round <= options.rounds; round++) {
      progress(`connecting at once, round ${round} of ${options.rounds}`);
      for (const [index, [small, large]] of sites.entries()) {
        const few = await longestWait(small!);
        const all = await longestWait(large!);
        builds[index]!.push(comparison(many, few, all));
      }
    }
    return { title: `A start's longest wait while all agents connect, with ${formatNumber(vms, 0)} VMs`, builds };
  });
}

/** The servers are mostly idle, so they run at the same time and meet the same noise. */
function measureSteady(options: Options, progress: Progress): Promise<Part> {
  const { rounds, quick } = options;
  const { many, vms, sizes } = fewAndMany(options);
  const ms = quick ? 500 : STEADY_MS;
  return withSites(options, sizes, async (sites) => {
    progress('warming up');
    for (const site of sites.flat()) await site.connect('current');
    if (!quick) await Promise.all(sites.flat().map((site) => site.startsDuring(() => sleep(ms), 20)));
    const builds = sites.map((): Figures[] => []);
    for (let round = 1; round <= rounds; round++) {
      progress(`starting VMs, round ${round} of ${rounds}`);
      for (const [index, pair] of sites.entries()) {
        const [small = 0, large = 0] = await Promise.all(pair.map((site) => cpuPerStart(site, ms)));
        builds[index]!.push(comparison(many, small, large));
      }
    }
    return { title: `The service's CPU for a start, with ${formatNumber(vms, 0)} VMs`, builds };
  });
}

/** Two sites with the same VMs: by default 20,000, on 10 hosts and on 500. */
function fewAndMany(options: Options): { many: number; vms: number; sizes: Omit<SiteOptions, 'build'>[] } {
  const many = Math.max(FEW_HOSTS + 1, Math.ceil(options.hosts / 2));
  const vms = Math.ceil(options.allocations / 5);
  return { many, vms, sizes: [FEW_HOSTS, many].map((hosts) => ({ hosts, real: 0, vms })) };
}

function comparison(many: number, fewMs: number, manyMs: number): Figures {
  return {
    [`${FEW_HOSTS} hosts, ms`]: fewMs,
    [`${many} hosts, ms`]: manyMs,
    [`${many} hosts ÷ ${FEW_HOSTS}`]: manyMs / fewMs,
  };
}

/** Opens a site of each size for each build. */
async function withSites(
  { folder, against }: Options,
  sizes: readonly Omit<SiteOptions, 'build'>[],
  work: (sites: Site[][]) => Promise<Part>,
): Promise<Part> {
  const servers = new Servers(folder);
  const builds = against === undefined ? [ROOT] : [ROOT, against];
  const sites = builds.map((build) => sizes.map((size) => new Site(servers, { build, ...size })));
  try {
    for (const site of sites.flat()) await site.open();
    return await work(sites);
  } finally {
    await Promise.all(sites.flat().map((site) => site.close()));
    servers.close();
  }
}
