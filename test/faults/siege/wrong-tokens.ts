import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { Client } from '../../../src/client/client.ts';
import { startServer } from '../../support/server.ts';
import { measure } from './siege.ts';

const GUESSER = fileURLToPath(new URL('guesser.mjs', import.meta.url));

/** Measures hooks with a valid token, in turn without and with a client at the same address that guesses tokens. */
export async function guessTokens(rounds: number, seconds: number) {
  const server = await startServer({ args: ['--memory', '--network', '10.0.0.0/16'] });
  try {
    const { secret } = await new Client({ server: server.url }).tokens.create({ name: 'hook', role: 'admin' });
    const hooks = () => measure(server.url, seconds, { Authorization: `Bearer ${secret}` });
    const guess = () => promisify(execFile)(process.execPath, [GUESSER, server.url, String(seconds)]);
    await Promise.all([hooks(), guess()]); // warms up
    const outcomes = [];
    for (let round = 0; round < rounds; round++) {
      const before = await hooks();
      const [during, { stdout }] = await Promise.all([hooks(), guess()]);
      outcomes.push({ before, during, perSecond: Number(stdout) / seconds });
    }
    return outcomes;
  } finally {
    await server.kill('SIGKILL');
  }
}
