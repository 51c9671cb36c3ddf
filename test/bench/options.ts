import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { isSuiteName, SUITE_NAMES, type SuiteName, USUAL } from './suites.ts';

export interface Options {
  readonly suites: readonly SuiteName[];
  /** Every round uses new processes if possible. */
  readonly rounds: number;
  /** Undefined: the default of each suite. */
  readonly connections: readonly number[] | undefined;
  /** Whether http measures requests with a token, too. */
  readonly auth: boolean;
  /** Whether http also measures a server without metrics. */
  readonly metrics: boolean;
  /** Whether `http` also measures allocations with event streams and a webhook. */
  readonly events: boolean;
  /** Concurrent requests at each node of a cluster. */
  readonly callers: readonly number[];
  /** Seconds of one measurement. */
  readonly seconds: number;
  /** Warm-up requests, so that the code is compiled; at most for `seconds`. */
  readonly warmUp: { readonly requests: number; readonly seconds: number; readonly connections: number };
  /** Starts of each server for the time to ready. */
  readonly starts: number;
  /** Timed batches of each pool. */
  readonly batches: number;
  /** Allocations in the nearly full /8; the rest of it is excluded. */
  readonly realInLarge: number;
  /** Addresses of the large IPv6 network: allocated in sequence, and at random. */
  readonly sequential: number;
  readonly random: number;
  /** Networks on the server of `isolation`. */
  readonly networks: number;
  /** The names of the rows that `isolation` measures; undefined: all. */
  readonly only: RegExp | undefined;
  /** Allocations that a server, or a node of a cluster, loads at its start. */
  readonly allocations: number;
  /** The sizes at which `cluster` and `postgres` measure a start. */
  readonly held: readonly number[];
  /** In which `churn` replaces a tenth of the VMs. */
  readonly minutes: number;
  /** The folder of another build, which is measured in turn with this one. */
  readonly against: string | undefined;
  /** The hypervisors of `fleet`. */
  readonly hosts: number;
  /** The VMs on the host of `boot`, `proxmox`, and `filter`. Undefined: the default of each suite. */
  readonly guests: number | undefined;
  /** How often the leader of etcd is killed. */
  readonly kills: number;
  /** Parent of the temporary data folder; its disk is measured. */
  readonly folder: string;
  /** Where `commands` keeps its generated sites for later runs. */
  readonly sites: string | undefined;
  /** Where results and tables are written. */
  readonly out: string | undefined;
  readonly quick: boolean;
  readonly format: 'text' | 'markdown' | 'json';
}

export const USAGE = `npm run bench -- [SUITE…] [flags]

  http       allocations over HTTP, beside a raw node:http server
  durable    latency percentiles, and latency against how full a network is
  scale      a pool alone with its last address or with a subnet for each VM, and a large IPv6 network
  restart    time until ready with many allocations, and idle
  footprint  idle memory, and CPU time of a start and a command, beside bare programs; needs npm run test:setup
  memory     resident memory of a server and of an agent, with more and more VMs; needs npm run test:setup
  soak       exits with 1 if a server grows in 500 days and a million VMs, or an agent in 20,000 VMs; the agent needs root
  bulk       many allocations in one request
  growth     an export, a dry run, a host's report, and a page of VMs, whose costs must not grow with the site
  commands   the CPU time and memory of the main commands and their server, with 10,000 and 100,000 VMs; Linux only
  discovery  a sync of 200,000 subnets, allocations meanwhile, and their diff with the plan
  cluster    three nodes: rates, one hot network, loss of the leader, a start with many allocations
  postgres   three nodes on PostgreSQL, beside it alone, and how many statements they send
  churn      etcd's database while a tenth of many VMs is replaced, within an hour
  peers      PostgreSQL, etcd, CNI host-local, libvirt, and Kea beside ippool; needs npm run test:setup, and root for libvirt
  compare    CPU time of allocating and releasing, relative to the build that --against names
  instructions  of allocations, releases, and bulk requests, relative to a fixed commit or to --against; needs npm run test:setup
  guard      exits with 1 if these have grown by 3%, a start loads more, a full network costs too much, or a cost grows with the site
  isolation  how long each operation holds up a hook, and what empty networks cost; Linux only
  boot       the libvirt hook against curl, and a storm of 500 starts with real dnsmasq; needs root
  hook       the CPU time of a start through vm-hook.sh with 0, 40, and 400 saved responses, relative to curl; Linux only
  fleet      1,000 agents: starts while they connect, a restart, and what they cost; Linux only
  proxmox    the idle agent of a Proxmox node with 1,000 guests; needs root
  holds      the service's CPU time for adding, replaying, and removing 800 and 8,000 holds
  history    searches by host name, the audit log, and the growth of a data folder; needs npm run test:setup
  import     the CPU time for importing lists of 2,000 and 20,000 NICs
  sightings  the service's CPU time for what ten agents see among 20,000 addresses
  filter     what the port filter costs a packet and a start, with 1,000 ports; needs root
  dnsmasq    what a new VM costs a dnsmasq with many names and leases, and the queries lost in a storm; needs root
  image      size of the container image; needs root

Without a name: ${USUAL.join(', ')}.

  --rounds 5              of each measurement
  --seconds 2             of each measurement; peers measures a sustained rate five times as long
  --connections 1,8,64    of http and durable
  --auth                  http also measures requests with a token
  --metrics               http also measures a server that counts nothing
  --events                http also measures a server with ten event streams and a webhook
  --callers 1,8,64,256    of cluster and postgres, at each node
  --allocations 100000    that restart, churn, and commands find, and that memory and fleet add. If given, it also replaces the
                          200,000 and 1,000,000 with which cluster and postgres measure a start
  --hosts 1000            of fleet
  --guests 1000           of proxmox and filter, and in the storm of boot (500), whose network has 40 times as many
  --networks 100000       of isolation, whose requests shrink in proportion
  --only 'GET|split'      a regular expression: the rows that isolation measures; its other tables are 'empty' and 'sizes'.
                          The tables of fleet are 'connect', 'rush', and 'steady'. The parts of footprint are 'idle', 'list',
                          'peak', and 'koa', each with the version of Node.js, as in 'idle on 26'.
                          The rows of commands are named after the commands, as in 'why|backup'.
                          The parts of soak are 'server' and 'agent'.
                          The cases of growth are 'export', 'import', 'hosts', and 'vms'.
                          The parts of history are 'journal', 'etcd', 'PostgreSQL', and 'disk'.
                          The parts of peers are 'calls', with one process for each call, and 'connections'
  --minutes 60            of churn
  --kills 5               of the leader
  --against DIR           another built checkout, which compare, instructions, guard, commands, cluster, postgres, hook, and fleet measure too
  --sites DIR             keeps the sites that commands generates, and uses them again in later runs
  --folder DIR            where the journal is written: choose the disk that is to be measured (default: the system's
                          temporary folder)
  --out DIR               writes SUITE.json and SUITE.md there
  --quick                 one short round that shows that everything runs; its figures mean little
  --markdown, --json      instead of text
`;

const MOST = 1000;
/** Nearly the size of a /8. */
const MAX_ALLOCATIONS = 16_000_000;
const MAX_HOSTS = 4000;
/** The network of `boot` is a /16. */
const MAX_GUESTS = 1500;
const MAX_NETWORKS = 500_000;

/** Reads the command line. Returns undefined if help was requested. @throws Error that names the argument */
export function parseOptions(argv: readonly string[]): Options | undefined {
  const { values, positionals } = parseArgs({
    args: [...argv],
    allowPositionals: true,
    options: {
      rounds: { type: 'string' },
      connections: { type: 'string' },
      auth: { type: 'boolean', default: false },
      metrics: { type: 'boolean', default: false },
      events: { type: 'boolean', default: false },
      callers: { type: 'string' },
      seconds: { type: 'string' },
      allocations: { type: 'string' },
      networks: { type: 'string' },
      only: { type: 'string' },
      hosts: { type: 'string' },
      guests: { type: 'string' },
      kills: { type: 'string' },
      minutes: { type: 'string' },
      against: { type: 'string' },
      folder: { type: 'string' },
      sites: { type: 'string' },
      out: { type: 'string' },
      quick: { type: 'boolean', default: false },
      markdown: { type: 'boolean', default: false },
      json: { type: 'boolean', default: false },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (values.help) return undefined;
  const { quick, connections } = values;
  const suites = positionals.length === 0 ? USUAL : [...new Set(positionals.map(suiteName))];
  if (suites.includes('compare') && values.against === undefined) throw new Error('compare needs --against DIR');
  const allocations = whole('allocations', values.allocations ?? (quick ? '2000' : '100000'), MAX_ALLOCATIONS);
  return {
    suites,
    rounds: whole('rounds', values.rounds ?? (quick ? '1' : '5')),
    connections: connections === undefined ? undefined : wholes('connections', connections),
    auth: values.auth,
    metrics: values.metrics,
    events: values.events,
    callers: wholes('callers', values.callers ?? (quick ? '2' : '1,8,64,256')),
    seconds: positive('seconds', values.seconds ?? (quick ? '0.1' : '2'), MOST),
    warmUp: { requests: 20_000, seconds: quick ? 0.1 : 6, connections: 64 },
    starts: quick ? 1 : 7,
    batches: quick ? 1 : 800,
    realInLarge: quick ? 10_000 : 1_000_000,
    sequential: quick ? 2_000 : 1_000_000,
    random: quick ? 100 : 100_000,
    networks: whole('networks', values.networks ?? (quick ? '200' : '100000'), MAX_NETWORKS),
    only: values.only === undefined ? undefined : pattern('only', values.only),
    allocations,
    held: quick || values.allocations !== undefined ? [allocations] : [200_000, 1_000_000],
    minutes: positive('minutes', values.minutes ?? (quick ? '0.01' : '60'), MOST),
    against: values.against === undefined ? undefined : builtCheckout(values.against),
    hosts: whole('hosts', values.hosts ?? (quick ? '4' : '1000'), MAX_HOSTS),
    guests: values.guests === undefined ? undefined : whole('guests', values.guests, MAX_GUESTS),
    kills: whole('kills', values.kills ?? (quick ? '1' : '5')),
    folder: values.folder ?? tmpdir(),
    sites: values.sites,
    out: values.out,
    quick,
    format: values.json ? 'json' : values.markdown ? 'markdown' : 'text',
  };
}

function suiteName(text: string): SuiteName {
  if (isSuiteName(text)) return text;
  throw new Error(`${text}: no suite; there are ${SUITE_NAMES.join(', ')}`);
}

function builtCheckout(folder: string): string {
  if (existsSync(join(folder, 'dist/main.js'))) return folder;
  throw new Error(`--against ${folder}: dist/main.js does not exist there; build that checkout first`);
}

function pattern(flag: string, text: string): RegExp {
  try {
    return new RegExp(text);
  } catch {
    throw new Error(`--${flag} ${text}: must be a regular expression`);
  }
}

function wholes(flag: string, text: string): number[] {
  return text.split(',').map((part) => whole(flag, part));
}

function whole(flag: string, text: string, most = MOST): number {
  const value = positive(flag, text, most);
  if (Number.isInteger(value)) return value;
  throw new Error(`--${flag} ${text}: must be a whole number`);
}

function positive(flag: string, text: string, most: number): number {
  const value = Number(text);
  if (value > 0 && value <= most) return value;
  throw new Error(`--${flag} ${text}: must be a number above 0, at most ${most}`);
}
