import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { besiege } from '../../faults/siege/siege.ts';
import { guessTokens } from '../../faults/siege/wrong-tokens.ts';

// npm run test:siege: the time of a hook while 10,000 connections are idle and 1,000 others send their headers slowly. Fails if a
// hook fails, or if the 99th percentile is more than 5 times that of a quiet server. Then the same beside wrong tokens.

const MOST = 5;
/** A busy machine disturbs some attempts. */
const ATTEMPTS = 3;

const print = (line: string) => process.stdout.write(`${line}\n`);
for (let attempt = 1; attempt <= ATTEMPTS; attempt++) {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-siege-'));
  // Of 11,000, at least 10,000 are open at any time: the server closes each after 30 s.
  const siege = { idle: 11_000, slow: 1_000, seconds: 20 };
  const { before, during, hooks, failed, held, slowhttptest } = await besiege(siege, folder);
  rmSync(folder, { recursive: true });
  for (const report of slowhttptest) print(`slowhttptest: ${report}`);
  const times = `${during.toFixed(1)} ms, ${before.toFixed(1)} ms on a quiet server: ${(during / before).toFixed(1)} times`;
  print(`${held} idle connections at least, ${hooks} hooks, ${failed} failed; 99 % took at most ${times}`);
  process.exitCode = failed === 0 && during / before <= MOST ? 0 : 1;
  if (process.exitCode === 0) break;
}

for (const { before, during, perSecond } of await guessTokens(ATTEMPTS, 8)) {
  const times = (['p50', 'p99'] as const).map(
    (p) => `${p} ${during[p].toFixed(1)} ms, ${before[p].toFixed(1)} ms without them`,
  );
  print(
    `${perSecond.toFixed(0)} wrong tokens a second, ${during.count} hooks, ${during.failed} failed; ${times.join('; ')}`,
  );
  if (during.failed > 0) process.exitCode = 1;
}
