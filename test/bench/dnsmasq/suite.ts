import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { compiled } from '../../support/bundle.ts';
import { formatNumber, formatSpread, spreadOf } from '../spread.ts';
import type { Suite } from '../suite.ts';
import type { Table } from '../table.ts';
import type { Size } from './site.ts';
import { QUERIES_PER_TICK, type Storm, TICK_MS } from './storm.ts';

const HOST = fileURLToPath(new URL('host.ts', import.meta.url));
const NAMESPACES = ['--net', '--pid', '--fork', '--kill-child', '--mount-proc'];
/** The further flags of each dnsmasq. The second has the domain settings of a libvirt network that setup has created. */
const FLAGS = { 'only ippool.conf': '', 'with a domain setting': '--domain=vm.test --expand-hosts --dhcp-fqdn' };
const CHANGES = { start: 'a first start', elsewhere: 'a new VM on another host', removal: 'a deleted VM of this host' };

export interface Plan {
  readonly flags: Readonly<Record<string, string>>;
  readonly rounds: number;
  readonly few: Size;
  readonly many: Size;
  readonly crowded: Size;
  readonly stormVms: number;
}

/** The milliseconds of dnsmasq's CPU time in each round. */
export type Costs = Record<keyof typeof CHANGES, number[]>;

export interface Result {
  readonly plan: Plan;
  readonly setups: { name: string; few: Costs; many: Costs; crowded: Costs; storms: Record<string, Storm> }[];
}

/** What a change of its files costs a real dnsmasq that has many names and leases. It needs root, for a network namespace. */
export const dnsmasq: Suite<Result> = {
  async measure({ quick, rounds }, progress) {
    const names = quick ? 1000 : 10_000;
    const plan: Plan = {
      flags: FLAGS,
      rounds,
      few: { names, leases: 10 },
      many: { names, leases: names / 25 },
      crowded: { names: 2 * names, leases: names / 20 },
      stormVms: names / 50,
    };
    progress(`changing the files of dnsmasq with ${formatNumber(names, 0)} names and more`);
    const args = [...NAMESPACES, process.execPath, ...(await compiled(HOST)), JSON.stringify(plan)];
    return JSON.parse((await promisify(execFile)('unshare', args)).stdout) as Result;
  },

  tables: (result) => [costsTable(result), stormTable(result)],
};

function costsTable({ plan, setups }: Result): Table {
  const cell = (values: readonly number[]) => formatSpread(spreadOf(values), 1);
  return {
    title: "dnsmasq's CPU time for one change",
    head: [
      'dnsmasq',
      'change',
      ...[plan.few, plan.many].map((size) => `${sizeText(size)}, ms`),
      `${plan.many.leases} leases ÷ ${plan.few.leases}`,
      `${sizeText(plan.crowded)}, ms`,
    ],
    rows: setups.flatMap(({ name, few, many, crowded }) =>
      (Object.keys(CHANGES) as (keyof Costs)[]).map((change) => {
        const ratios = many[change].map((cost, round) => cost / few[change][round]!);
        return [name, CHANGES[change], ...[few[change], many[change], ratios, crowded[change]].map(cell)];
      }),
    ),
    notes: ['The sizes alternate in each round. dnsmasq answers no guest during this time.'],
  };
}

function stormTable({ plan, setups }: Result): Table {
  const queries = formatNumber(plan.stormVms * QUERIES_PER_TICK, 0);
  return {
    title: `DNS during ${plan.stormVms} new VMs on other hosts, with ${sizeText(plan.crowded)}`,
    head: ['dnsmasq', 'new addresses', 'queries a second', `lost of ${queries} queries`, 'longest wait, ms'],
    rows: setups.flatMap(({ name, storms }) =>
      Object.entries(storms).map(([order, { queriesPerSecond, lost, longestMs }]) => [
        name,
        order,
        formatNumber(queriesPerSecond, 0),
        formatNumber(lost, 0),
        formatNumber(longestMs, 0),
      ]),
    ),
    notes: [
      `One VM and ${QUERIES_PER_TICK} queries arrive every ${TICK_MS} ms. No query is repeated.`,
      'The clock stops while dnsmasq waits for a core.',
    ],
  };
}

function sizeText({ names, leases }: Size): string {
  return `${formatNumber(names, 0)} names and ${leases} leases`;
}
