import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { keepOutput } from '../../../../support/evidence.ts';
import { cached } from '../../../../support/programs/cache.ts';
import { missingProgram } from '../../../../support/programs/tools.ts';
import type { FakeServer } from '../fake-server.ts';

const program = () => join(cached('moto'), 'bin/moto_server');

/** For the `skip` of a test that needs moto, an emulator of AWS. */
export const missingMoto = (): string | false => missingProgram(program);

/** Starts an empty moto on a free port. It does not outlive this process. */
export async function startMoto(): Promise<FakeServer> {
  const words = ['--pdeathsig', 'KILL', program(), '--host', '127.0.0.1', '--port', '0'];
  // Without its images, it starts an account in a region in a fraction of the time.
  const env = { ...process.env, MOTO_EC2_LOAD_DEFAULT_AMIS: 'false' };
  const moto = spawn('setpriv', words, { env, stdio: ['ignore', 'ignore', 'pipe'] });
  keepOutput(moto, 'moto');
  const exited = once(moto, 'exit');
  const url = await new Promise<string>((resolve, reject) => {
    let last = '';
    createInterface(moto.stderr).on('line', (line) => {
      const [, found] = /Running on (http:\/\/[\d.:]+)/.exec((last = line)) ?? [];
      if (found) resolve(found);
    });
    exited.then(() => reject(new Error(`moto_server has ended: ${last}`)), reject);
  });
  return {
    url,
    async close() {
      moto.kill('SIGKILL');
      await exited;
    },
  };
}
