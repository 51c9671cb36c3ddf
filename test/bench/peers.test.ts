import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseTimes } from './peers/calls/loop.ts';
import { reapedTicks } from './peers/family.ts';
import { casesOf } from './peers/peer.ts';
import { parsePerfdhcp } from './peers/perfdhcp.ts';
import { parsePgbench } from './peers/postgres.ts';
import { figuresOf, type Measured, peersTable } from './peers/report.ts';
import { countCalls, kept } from './peers/syncs.ts';
import { parseWrk } from './peers/wrk.ts';
import { asMarkdown } from './table.ts';

// Tests the parsers of program output, and the table, without the programs.

const PGBENCH = `pgbench (15.18)
transaction type: allocate.sql
scaling factor: 1
query mode: prepared
number of clients: 8
number of threads: 2
duration: 1 s
number of transactions actually processed: 3726
number of failed transactions: 0 (0.000%)
latency average = 2.147 ms
initial connection time = 21.330 ms
tps = 3726.210946 (without initial connection time)
`;

const WRK = `Running 1s test @ http://127.0.0.1:8080
  2 threads and 8 connections
  4120 requests in 1.10s, 1.52MB read
Requests/sec:   3745.31
Transfer/sec:      1.38MB
`;

const PERFDHCP = (offers: number, acks: number) => `Running: perfdhcp -4 -l lo -r 1000
***Rate statistics***
Rate: 999.377 4-way exchanges/second, expected rate: 1000

***Statistics for: DISCOVER-OFFER***
sent packets: 2999
received packets: ${2999 - offers}
drops: ${offers}
drops ratio: 0 %

***Statistics for: REQUEST-ACK***
sent packets: 2999
received packets: ${2999 - acks}
drops: ${acks}
drops ratio: 0.000 %
`;

describe('bench peers: the output of the programs', () => {
  it('the benchmark against other products parses the output of pgbench', () => {
    assert.deepEqual(parsePgbench(PGBENCH), { transactions: 3726, rate: 3726.210946 });
    assert.throws(() => parsePgbench(PGBENCH.replace('transactions: 0 ', 'transactions: 1 ')));
    assert.throws(() => parsePgbench('connection refused'));
  });

  it('the benchmark against other products parses the output of wrk, and refuses a run with errors', () => {
    assert.deepEqual(parseWrk(WRK), { requests: 4120, rate: 3745.31 });
    assert.throws(() => parseWrk(`${WRK}  Non-2xx or 3xx responses: 3\n`));
    assert.throws(() => parseWrk(`${WRK}  Socket errors: connect 0, read 1, write 0, timeout 0\n`));
    assert.throws(() => parseWrk('unable to connect'));
  });

  it('the benchmark against other products parses the output of perfdhcp, and counts the dropped packets of both DHCP exchanges', () => {
    assert.deepEqual(parsePerfdhcp(PERFDHCP(0, 0)), { rate: 999.377, leases: 2999, drops: 0 });
    assert.deepEqual(parsePerfdhcp(PERFDHCP(2, 3)), { rate: 999.377, leases: 2996, drops: 5 });
    assert.throws(() => parsePerfdhcp('Running: perfdhcp'));
  });

  it('the benchmark against other products reads the elapsed and CPU time of commands, excluding the shell that runs them', () => {
    const output = '10.1.0.2\n\n1000.250000 1002.500000\n0m9.000s 0m9.000s\n1m0.250s 0m0.500s\n';
    assert.deepEqual(parseTimes(output), { elapsed: 2250, cpu: 60_750 });
    assert.throws(() => parseTimes('10.1.0.2\n'));
  });

  it('the benchmark against other products counts writes and syncs in the output of strace', () => {
    const trace = [
      '12 openat(AT_FDCWD, "/data/10.1.0.2", O_WRONLY|O_CREAT|O_EXCL|O_CLOEXEC, 0644) = 3',
      '12 write(3, "vm-1\\r\\neth0", 10)   = 10',
      '13 pwrite64(4, "fsync(", 6, 0)   = 6',
      '13 +++ exited with 0 +++',
    ];
    assert.deepEqual(countCalls(trace.join('\n')), { writes: 2, syncs: 0 });
    const syncs = [
      '12 fdatasync(3)           = 0',
      '12 fsync(3 <unfinished ...>',
      '12 <... fsync resumed>)   = 0',
      '12 openat(AT_FDCWD, "/data/log", O_WRONLY|O_DSYNC) = 5',
    ];
    assert.deepEqual(countCalls([...trace, ...syncs].join('\n')), { writes: 2, syncs: 3 });
    assert.equal(kept({ writes: 2, syncs: 0 }), 'written, never synced');
    assert.equal(kept({ writes: 0, syncs: 0 }), 'not determined');
  });

  it("the benchmark reads the CPU time of a process's exited children, whatever characters the process name contains", () => {
    const stat = '7 (a) b (c) S 1 7 7 0 -1 4194560 1 2 3 4 11 12 13 14 20 0 1 0 5';
    assert.equal(reapedTicks(stat), 27);
  });
});

describe('bench peers: the table', () => {
  const measured = (name: string, rates: readonly number[], callers: number | undefined): Measured => ({
    name,
    unit: 'thing',
    keeps: 'on disk',
    note: `${name}: a note.`,
    cases: [{ load: 'one', callers, samples: rates.map((rate) => ({ rate, firstRate: 25, cpu: 1e6 / rate })) }],
  });
  const options = { rounds: 3, seconds: 3 };
  const ippool = measured('ippool', [100, 200, 300], 1);

  it('the benchmark measures the first second apart from the sustained rate that follows it', async () => {
    const steps = [];
    const run = async (callers, seconds) => ({ rate: steps.push(`${callers} for ${seconds} s`) });
    const [, { measure }] = casesOf(run, { sustained: 5 }, async () => void steps.push('prepare'));

    assert.deepEqual(await measure(), { firstRate: 2, rate: 3 });
    assert.deepEqual(steps, ['prepare', '8 for 1 s', '8 for 5 s']);
  });

  it('the benchmark computes the speed ratio between ippool and a competing product from measurements of the same round', () => {
    const [own, peer, open] = figuresOf(ippool, [measured('a', [50, 50, 50], 1), measured('b', [1, 1, 1], undefined)]);
    assert.deepEqual(peer?.cases[0]?.ratio, { median: 4, min: 2, max: 6 });
    assert.deepEqual(peer?.cases[0]?.firstRatio, { median: 1, min: 1, max: 1 });
    for (const other of [own, open]) assert.ok(Number.isNaN(other?.cases[0]?.ratio.median));
  });

  it("the benchmark's comparison table describes each other product, and says why a product was left out", () => {
    const figures = figuresOf(ippool, [measured('a', [50, 50, 50], 1)]);
    const text = asMarkdown(peersTable(figures, ['Left out: b: no such package'], options));
    assert.match(
      text,
      /^\| a +\| +one \| +thing \| +on disk \| +25\.0 \(25\.0–25\.0\) \| +50\.0 \(50\.0–50\.0\) \| .* 4\.00 \(2\.00–6\.00\) \|$/m,
    );
    assert.match(text, /^Left out: b: no such package$/m);
    assert.match(text, /^a: a note\.$/m);
  });
});
