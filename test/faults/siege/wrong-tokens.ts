import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { Client } from '../../../src/client/client.ts';
import { startServer } from '../../support/server.ts';
import { measure } from './siege.ts';

const GUESSER = fileURLToPath(new URL('guesser.mjs', import.meta.url));

/** Runs hooks with a valid token, while a client at the same address guesses tokens. */
export async function guessTokens(seconds: number) {
  const server = await startServer({ args: ['--memory', '--network', '10.0.0.0/16'] });
  try {
    const { secret } = await new Client({ server: server.url }).tokens.create({ name: 'hook', role: 'admin' });
    const [during, { stdout }] = await Promise.all([
      measure(server.url, seconds, { Authorization: `Bearer ${secret}` }),
      promisify(execFile)(process.execPath, [GUESSER, server.url, String(seconds)]),
    ]);
    return { during, guesses: Number(stdout) };
  } finally {
    await server.kill('SIGKILL');
  }
}
