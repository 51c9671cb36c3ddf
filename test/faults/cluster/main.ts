import { appendFileSync, existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { SEED } from '../random.ts';
import { enclose, isEnclosed, KILLED } from './enclosure.ts';
import type { Fault } from './faults/fault.ts';
import { type Row, tableOf } from './rounds.ts';
import { run } from './run.ts';
import { FLAWS, type Flaw } from './service.ts';
import { SUITES } from './suites.ts';

const USAGE = `node --import tsx test/faults/cluster/main.ts [${Object.keys(SUITES).join('|')}] [--short] [--rounds 10] [--only late,clock] [--flaw ${Object.keys(FLAWS).join('|')}]`;

/** The file where each round leaves its figures. */
const ROWS = 'IPPOOL_ROWS';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    short: { type: 'boolean', default: false },
    rounds: { type: 'string', default: '1' },
    only: { type: 'string' },
    flaw: { type: 'string' },
  },
});
const { short, rounds, only, flaw } = values;
const [database = 'etcd'] = positionals;
if (!(database in SUITES) || (flaw !== undefined && !(flaw in FLAWS))) throw new Error(USAGE);
const suite = SUITES[database as keyof typeof SUITES];

function chosen(): Fault[] {
  return suite.faults.filter(
    (fault) =>
      (!short || fault.short === true) &&
      (only === undefined || only.split(',').some((word) => fault.name.includes(word))),
  );
}

async function round(): Promise<never> {
  const { rows, problems } = await run({
    start: suite.start,
    faults: chosen(),
    flaw: flaw as Flaw | undefined,
    calm: short ? 1_000 : 5_000,
    seed: SEED,
    print: (text) => process.stdout.write(text),
  });
  appendFileSync(process.env[ROWS] ?? '', `${JSON.stringify(rows)}\n`);
  for (const problem of problems) process.stderr.write(`${problem}\n`);
  process.exit(problems.length === 0 ? 0 : 1);
}

if (isEnclosed) await round();

const missing = suite.missing();
if (missing !== false) throw new Error(missing);
const folder = mkdtempSync(join(tmpdir(), 'ippool-rounds-'));
const file = join(folder, 'rows');
try {
  for (let i = 0; i < Number(rounds); i++) {
    const code = await enclose({ IPPOOL_SEED: String(SEED + i), [ROWS]: file });
    if (code !== 0) process.exitCode = code;
    if (code === KILLED) break;
  }
  const lines = existsSync(file) ? readFileSync(file, 'utf8').trim().split('\n') : []; // a round may fail before its first fault
  process.stdout.write(tableOf(lines.map((line) => JSON.parse(line) as Row[])));
} finally {
  rmSync(folder, { recursive: true });
}
