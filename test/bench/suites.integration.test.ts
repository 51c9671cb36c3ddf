import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { OPERATIONS_BY_ID } from '../../src/api/endpoints.ts';
import { missingHost } from '../features/hypervisors/dnsmasq/host.ts';
import { compiled } from '../support/bundle.ts';
import { missingChroot } from '../support/programs/chroot.ts';
import { missingEtcd } from '../support/programs/etcd-binary.ts';
import { missingHypervisor } from '../support/programs/hypervisor.ts';
import { missingPostgres } from '../support/programs/postgres-programs.ts';
import { IS_FULL_SIZE, sized } from '../support/size.ts';
import { PATHS } from './instructions/paths.ts';

const MAIN = fileURLToPath(new URL('main.ts', import.meta.url));

/** Runs the benchmark like `npm run bench`, with its own output folder. */
async function bench(...args: string[]): Promise<{ code: unknown; stdout: string; stderr: string }> {
  const child = spawn(process.execPath, [...(await compiled(MAIN)), ...args]);
  let stdout = '';
  let stderr = '';
  child.stdout.on('data', (chunk: Buffer) => (stdout += chunk.toString()));
  child.stderr.on('data', (chunk: Buffer) => (stderr += chunk.toString()));
  const [code] = (await once(child, 'close')) as [unknown];
  return { code, stdout, stderr };
}

/** Cells of the rows below a heading. */
function rowsOf(output: string, heading: string): string[][] {
  const [, below = ''] = output.split(`**${heading}`);
  const table = below.split('\n**')[0]!.split('\n');
  return table
    .filter((line) => line.startsWith('| '))
    .slice(2)
    .map((line) =>
      line
        .slice(1, -1)
        .split('|')
        .map((cell) => cell.trim()),
    );
}

interface Expected {
  readonly heading: string;
  readonly rows: readonly string[];
  /** All cells; the first ones name the row. */
  readonly columns: number;
  readonly names?: number;
}

const POSTGRES: readonly Expected[] = [
  { heading: 'Durable allocations', rows: ['2 two rows', '2 SKIP LOCKED', '2 ippool'], columns: 8, names: 2 },
  { heading: 'One caller at each node', rows: ['1 of 1', '1 of 3', '3 of 3'], columns: 7 },
  {
    heading: 'Statements',
    rows: [
      'a lone request in a /24',
      ...['/16', '/8'].flatMap((size) =>
        ['a lone request in a', 'a bulk of 50 in a', '64 callers in a'].map((what) => `${what} ${size}`),
      ),
    ],
    columns: 4,
  },
  {
    heading: 'A database with 2,000 allocations',
    rows: [
      'a node is ready after, s',
      'COPY allocation TO STDOUT, s',
      'start ÷ COPY',
      'time of an allocation ÷ the same in an empty database',
    ],
    columns: 2,
  },
];

const USUAL: Readonly<Record<string, readonly Expected[]>> = {
  http: [
    {
      heading: 'POST /api/v1/ip/allocate',
      rows: [
        '1 raw',
        '1 ippool',
        '8 raw',
        '8 ippool',
        '64 raw',
        '64 ippool',
        '256 raw',
        '256 ippool',
        '64, new raw',
        '64, new ippool',
      ],
      columns: 8,
      names: 2,
    },
    { heading: 'ippool ÷ raw', rows: ['1', '8', '64', '256', '64, new'], columns: 3 },
  ],
  durable: [
    { heading: 'Latency of a durable allocation over HTTP', rows: ['1', '8', '64'], columns: 7 },
    {
      heading: 'Latency of a durable allocation in a /20',
      rows: ['0 %', '50 %', '90 %', '99 %', '100 % (refused)'],
      columns: 7,
    },
  ],
  scale: [
    {
      heading: 'The next free address',
      rows: ['round-robin', 'lowest', 'random', 'a range of 16', 'a prefix of 16'],
      columns: 4,
    },
    {
      heading: 'One allocation in the pool alone',
      rows: ['/16 empty', '/16, the last of 65,533', '/8 empty', '/8, the last of 16,777,213'],
      columns: 2,
    },
    { heading: 'A subnet for each VM', rows: ['/15 with 10,000 addresses', '/13 with 10,000 subnets'], columns: 3 },
  ],
  restart: [
    { heading: 'Start and idle memory', rows: ['bare Koa app', 'ippool', 'ippool ÷ Koa'], columns: 5 },
    {
      heading: 'Start on a data folder',
      rows: ['2,000 JSON.parse of the lines', '2,000 ippool'],
      columns: 8,
      names: 2,
    },
    { heading: 'Allocating with 2,000 allocations', rows: ['without', 'while compacting'], columns: 5 },
  ],
  bulk: [{ heading: 'POST /api/v1/allocations/bulk', rows: ['1', '10', '100', '1,000', '10,000'], columns: 5 }],
};

const CLUSTER: readonly Expected[] = [
  { heading: 'Durable allocations a second', rows: ['2 plain etcd', '2 ippool'], columns: 8, names: 2 },
  { heading: 'Contention on one network', rows: ['/20, 1 node', '/20, 3 nodes', '/16, 3 nodes'], columns: 6 },
  { heading: 'kill -9 of the leader', rows: ['1'], columns: 8 },
  { heading: 'Start of a node', rows: ['2,000'], columns: 4 },
];

const CHURN: readonly Expected[] = [{ heading: 'The database of etcd', rows: ['0', '0'], columns: 4 }];

/** These suites share a process, because loading src/ is a large part of their cost. */
const SHARING = ['discovery', 'holds', 'import', 'growth', 'sightings'] as const;

function assertTable(output: string, { heading, rows: expected, columns, names = 1 }: Expected): void {
  const rows = rowsOf(output, heading);
  assert.deepEqual(
    rows.map((row) => row.slice(0, names).join(' ')),
    expected,
    heading,
  );
  for (const row of rows) {
    assert.equal(row.length, columns, row.join(' | '));
    for (const cell of row.slice(names)) if (cell !== '') assert.match(cell, /^\d/, row.join(' | '));
  }
}

// Checks that the benchmark runs and reports every figure, not how fast anything is.
describe('bench', { concurrency: 2 }, () => {
  let folder = '';
  let out = '';
  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'bench-test-'));
    out = mkdtempSync(join(tmpdir(), 'bench-out-'));
  });
  after(() => {
    rmSync(folder, { recursive: true });
    rmSync(out, { recursive: true });
  });

  it('a benchmark run prints and saves its result tables with no empty cells, and removes its temporary files', async () => {
    // Without the name of a suite, the usual ones run.
    const named = sized(['bulk'], []);
    const { code, stdout, stderr } = await bench(...named, '--quick', '--markdown', '--folder', folder, '--out', out);
    assert.equal(code, 0, stderr);
    assert.match(stdout, /fdatasync of a 4 KiB append: \d/);
    for (const suite of sized(named, Object.keys(USUAL))) {
      const written = readFileSync(join(out, `${suite}.md`), 'utf8');
      for (const table of USUAL[suite]) {
        assertTable(stdout, table);
        assertTable(written, table);
      }
      const { machine, [suite]: result } = JSON.parse(readFileSync(join(out, `${suite}.json`), 'utf8')) as Record<
        string,
        unknown
      >;
      assert.ok(machine && result, suite);
    }
    assert.deepEqual(readdirSync(folder), []);
  });

  it('the benchmark command exits with 2 and names the argument if --rounds is not a number', async () => {
    const { code, stdout, stderr } = await bench('--rounds', 'many');
    assert.equal(code, 2);
    assert.equal(stdout, '');
    assert.match(stderr, /^bench: --rounds many/);
  });

  // The remaining suites take minutes of CPU time even with --quick, so they run only at full size.
  if (!IS_FULL_SIZE) return;

  let sharedRun: ReturnType<typeof bench> | undefined;
  async function reportOf(suite: (typeof SHARING)[number]): Promise<string> {
    const { code, stderr } = await (sharedRun ??= bench(...SHARING, '--quick', '--out', out));
    assert.equal(code, 0, stderr);
    return readFileSync(join(out, `${suite}.md`), 'utf8');
  }

  it("the benchmark measures syncing cloud accounts, allocating during the sync, and comparing the result with ippool's data", async () => {
    const report = await reportOf('discovery');
    assertTable(report, { heading: 'Syncing 2 accounts', rows: ['first', 'unchanged'], columns: 6 });
    assertTable(report, { heading: 'Allocating during', rows: ['without', 'during', 'during ÷ without'], columns: 5 });
    assertTable(report, { heading: 'The diff', rows: ['nothing is linked', 'everything is linked'], columns: 4 });
  });

  it('the benchmark measures the CPU cost of holds, which block a released address while a guest may still use it', async () => {
    const report = await reportOf('holds');
    assertTable(report, { heading: "The service's CPU", rows: ['add', 'restart', 'remove'], columns: 4 });
  });

  it('the benchmark measures imports of two sizes', async () => {
    const report = await reportOf('import');
    assertTable(report, { heading: 'CPU time of an import', rows: ['CSV', 'RVTools'], columns: 3 });
  });

  it('the benchmark measures the costs that must stay constant as the amount of data grows', async () => {
    const report = await reportOf('growth');
    assert.equal(report.match(/^\| .* ÷ .* \| +[\d,.]+ \(.*\) \| +[\d,.]+ \(.*\) \| +[\d.]+ \|$/gm)?.length, 8, report);
  });

  it('the benchmark measures commands on sites of two sizes', async () => {
    const size = ['--quick', '--allocations', '200', '--only', 'why|delete'];
    const { code, stdout, stderr } = await bench('commands', ...size, '--markdown');
    assert.equal(code, 0, stderr);
    assertTable(stdout, { heading: 'CPU seconds of a command', rows: ['why NAME', 'vm delete ID'], columns: 8 });
    assertTable(stdout, {
      heading: 'Memory of the server',
      rows: ['the start', 'why NAME', 'vm delete ID'],
      columns: 4,
    });
  });

  it('the history benchmark measures the CPU time of searching the address history, and the growth of the data folder', async () => {
    const size = ['--quick', '--allocations', '500', '--only', 'journal|disk'];
    const { code, stdout, stderr } = await bench('history', ...size, '--markdown');
    assert.equal(code, 0, stderr);
    const rows = [
      'journal an unknown host name ÷ ID',
      "journal a deleted VM's host name ÷ ID",
      'journal audit log after 3 quiet days ÷ before',
    ];
    assertTable(stdout, { heading: 'CPU time of reading the history', rows, columns: 5, names: 2 });
    const sizes = rowsOf(stdout, 'Growth of a data folder');
    for (const [what, bytes = ''] of sizes) assert.match(bytes, /^[1-9]/, what);
    assert.equal(sizes.length, 4);
  });

  it("the benchmark measures the CPU cost of agents' reports of the addresses that they see in use", async () => {
    const report = await reportOf('sightings');
    assertTable(report, { heading: "The service's CPU", rows: ['its own guests', 'every address'], columns: 3 });
  });

  it(
    'the benchmark measures how changing allocations affects the DNS answers of dnsmasq',
    { skip: missingHost() },
    async () => {
      const { code, stdout, stderr } = await bench('dnsmasq', '--quick', '--markdown');
      assert.equal(code, 0, stderr);
      assert.match(stdout, /a first start( +\| +\d[^|]*){4}\|/);
      const rows = ['only ippool.conf', 'with a domain setting'].flatMap((name) => [
        `${name} consecutive`,
        `${name} scattered`,
      ]);
      assertTable(stdout, { heading: 'DNS during', rows, columns: 5, names: 2 });
    },
  );

  it('the benchmark compares the cost of requests with another build', async () => {
    const root = fileURLToPath(new URL('../..', import.meta.url));
    const { code, stdout, stderr } = await bench('compare', '--against', root, '--quick', '--markdown');
    assert.equal(code, 0, stderr);
    const rows = ['/api/v1/ip', '/api/v1/allocations'].flatMap((route) => [`${route}: allocate`, `${route}: release`]);
    assertTable(stdout, { heading: 'CPU time of a request', rows, columns: 4 });
  });

  for (const { part, heading, counts, skip } of [
    { part: 'server', heading: 'A server after 500 days', counts: ['metric series', 'files on disk'], skip: false },
    { part: 'agent', heading: 'An agent after', counts: ['files on disk'], skip: missingHypervisor() },
  ]) {
    it(
      `a short soak test of the ${part} finds no leak of open files, processes, or other counted resources`,
      { skip },
      async () => {
        const { code, stdout, stderr } = await bench('soak', '--only', part, '--quick', '--markdown');
        assert.equal(code, 0, stdout + stderr);
        const steady = rowsOf(stdout, heading).flatMap((row) => (row.at(-1) === 'ok' ? row[0] : []));
        assert.deepEqual(steady, ['open files', 'processes', ...counts]);
      },
    );
  }

  it(
    'the cluster benchmark runs against etcd, prints its tables, and saves the results',
    { skip: missingEtcd() },
    async () => {
      const results = mkdtempSync(join(tmpdir(), 'bench-out-'));
      const { code, stdout, stderr } = await bench('cluster', '--quick', '--markdown', '--out', results);
      assert.equal(code, 0, stderr);
      for (const table of CLUSTER) assertTable(stdout, table);
      const files = ['cluster.json', 'cluster.md'];
      assert.deepEqual(readdirSync(results).sort(), files.sort());
      rmSync(results, { recursive: true });
    },
  );

  it('the benchmark measures nodes on PostgreSQL', { skip: missingPostgres() }, async () => {
    const { code, stdout, stderr } = await bench('postgres', '--quick', '--markdown');
    assert.equal(code, 0, stderr);
    for (const table of POSTGRES) assertTable(stdout, table);
  });

  it(
    'the benchmark measures a cluster whose VMs are continually replaced, and no request fails',
    { skip: missingEtcd() },
    async () => {
      const { code, stdout, stderr } = await bench('churn', '--quick', '--allocations', '200', '--markdown');
      assert.equal(code, 0, stderr);
      for (const table of CHURN) assertTable(stdout, table);
      assert.match(stdout, /Failed requests: 0\./);
    },
  );

  it('the benchmark measures the memory of a server and an agent', async () => {
    const { code, stdout, stderr } = await bench('memory', '--quick', '--markdown');
    assert.equal(code, 0, stderr);
    assertTable(stdout, { heading: 'Resident memory', rows: ['agent', 'server', 'server, restarted'], columns: 4 });
  });

  it('the benchmark compares a start through the generic hook with a bare curl', async () => {
    const { code, stdout, stderr } = await bench('hook', '--quick', '--markdown');
    assert.equal(code, 0, stderr);
    const callers = ['curl', 'vm-hook.sh, dash', 'vm-hook.sh, bash', 'vm-hook.sh, libvirt'];
    const rows = [0, 4].flatMap((saved) => callers.map((caller) => `${caller} ${saved}`));
    assertTable(stdout, { heading: 'CPU time of a start', rows, columns: 5, names: 2 });
    assertTable(stdout, {
      heading: 'Parallel calls',
      rows: ['5 releases', '2 starts after 5 failed releases'],
      columns: 3,
    });
  });

  it("the benchmark of ippool's resource usage produces a value for every row of its table", async () => {
    const { code, stdout, stderr } = await bench('footprint', '--quick', '--markdown');
    assert.equal(code, 0, stderr);
    const rows = rowsOf(stdout, 'Footprint on Node.js 26');
    assert.equal(rows.length, 8);
    for (const [what = '', own = '', , ratio = ''] of rows) {
      assert.match(own, /^[1-9][\d,]* \(.+–.+\)$/, what);
      assert.match(ratio, what.startsWith('peak') ? /^–$/ : /^\d+\.\d\d \(/, what);
    }
  });

  it(
    "in the benchmark of many simultaneous VM starts, every VM's first DHCP request is answered",
    { skip: missingHost() },
    async () => {
      const { code, stdout, stderr } = await bench('boot', '--quick', '--markdown');
      assert.equal(code, 0, stderr);
      const rows = ['first start of a VM', 'later start', 'first start, all four calls', 'first start, with 20 leases'];
      assertTable(stdout, { heading: 'The libvirt hook', rows, columns: 4 });
      assert.deepEqual(rowsOf(stdout, 'A storm of starts')[0]?.slice(0, 4), ['20', '0', '20', '20']);
    },
  );

  it('the benchmark measures an idle Proxmox node', { skip: missingHypervisor() }, async () => {
    const { code, stdout, stderr } = await bench('proxmox', '--quick', '--markdown');
    assert.equal(code, 0, stderr);
    assert.equal(rowsOf(stdout, 'The agent of a Proxmox node').length, 2);
  });

  it('the benchmark measures the cost of connecting many agents to one service', async () => {
    const { code, stdout, stderr } = await bench('fleet', '--quick', '--allocations', '100', '--markdown');
    assert.equal(code, 0, stderr);
    const rows = rowsOf(stdout, 'Connecting 4 agents');
    assert.equal(rows.length, 16);
    for (const [name, cell] of rows) assert.match(cell, /^\d/, name);
    for (const heading of ["A start's longest wait", "The service's CPU"]) {
      assertTable(stdout, { heading, rows: ['10 hosts, ms', '11 hosts, ms', '11 hosts ÷ 10'], columns: 2 });
    }
  });

  it('the benchmark measures the overhead of the anti-spoofing packet filter on VM ports', async () => {
    const { code, stdout, stderr } = await bench('filter', '--quick', '--markdown');
    assert.equal(code, 0, stderr);
    assert.match(stdout, /IPv6 packet with enforce.*\d/);
  });

  it(
    'the benchmark compares ippool with PostgreSQL, etcd, host-local, and libvirt, starting one client process for each call',
    { skip: missingChroot('libvirt') },
    async () => {
      const { code, stdout, stderr } = await bench('peers', '--only', 'calls', '--quick', '--markdown');
      assert.equal(code, 0, stderr);
      assert.deepEqual(stdout.match(/^Left out: .*/gm), null);
      const rows = rowsOf(stdout, 'One process for each call');
      assert.deepEqual(
        rows.map(([name = '', , synced]) => `${name.split(' ').at(-1)} ${synced}`),
        ['curl yes', 'vm-hook.sh yes', 'psql yes', 'psql yes', 'etcdctl yes', 'host-local no', 'virsh yes'],
      );
      for (const row of rows) for (const cell of row.slice(3)) assert.match(cell, /^\d/, row.join(' | '));
    },
  );

  it('the benchmark compares the first second and the sustained rate of clients that keep their connections open', async () => {
    const { code, stdout, stderr } = await bench('peers', '--only', 'connections', '--quick', '--markdown');
    assert.equal(code, 0, stderr);
    assert.deepEqual(stdout.match(/^Left out: (?!kea).*/gim), null);

    const rows = rowsOf(stdout, 'Clients that keep their connections open');
    const compared = rows.filter(([name]) => /^(bare Node|PostgreSQL)/.test(name));
    assert.equal(compared.length, 9);
    for (const row of compared) for (const cell of row.slice(4)) assert.match(cell, /^\d/, row.join(' | '));
  });

  it('the benchmark measures how much each API operation delays concurrent address allocations', async () => {
    const { code, stdout, stderr } = await bench('isolation', '--quick', '--markdown');
    assert.equal(code, 0, stderr);
    assert.equal(rowsOf(stdout, 'The cost of 200 empty networks').at(-1)?.[1], 'yes');
    const measured = rowsOf(stdout, 'Allocations during other requests').map(([name]) => name);
    assert.deepEqual(stdout.match(/^Not measured: .*/gm), null);
    const missing = Object.keys(OPERATIONS_BY_ID).filter((id) => !measured.some((name) => name?.split(',')[0] === id));
    const inClusters = [
      'GET /api/v1/cluster/status',
      'POST /api/v1/cluster/nodes',
      'DELETE /api/v1/cluster/nodes/{node}',
      'POST /api/v1/cluster/invitations',
      'POST /api/v1/cluster/invitations/{name}/claim',
    ];
    assert.deepEqual(missing, inClusters);
    const sizes = rowsOf(stdout, 'Large requests');
    assert.ok(sizes.some(([name]) => name === 'POST /api/v1/tenants'));
    for (const [name, ...cells] of sizes) for (const cell of cells) assert.match(cell, /^\d/, name);
  });

  it('the benchmark counts the CPU instructions of allocations, releases, and bulk requests', async () => {
    const { code, stdout, stderr } = await bench('instructions', '--quick', '--markdown');
    assert.equal(code, 0, stderr);
    const rows = rowsOf(stdout, 'Instructions of a durable request');
    assert.deepEqual(
      rows.map(([name]) => name),
      PATHS.map(({ name }) => name),
    );
    for (const [, count = ''] of rows) assert.match(count, /^[1-9][\d,]{5,} /);
  });
});
