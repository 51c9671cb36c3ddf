import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before } from 'node:test';
import { ippool, type Service, startService } from './in-process.ts';

/** Starts a service for all tests of the calling file, and returns ways to run commands against it in a temporary folder. */
export function served(network = '10.50.0.0/24') {
  const dir = mkdtempSync(join(tmpdir(), 'ippool-commands-'));
  let service: Service;
  before(async () => {
    service = await startService({ memory: true, network });
  });
  after(async () => {
    await service.stop();
    rmSync(dir, { recursive: true });
  });
  const server = {
    get url() {
      return service.url;
    },
  };
  const run = (...args: string[]) => ippool(args, { env: { IPPOOL_SERVER: server.url, USER: 'ada' }, cwd: dir });
  /** The stdout of a command that succeeds and prints nothing on stderr. Many tests' networks have no gateway, so that warning is allowed. */
  const output = async (...args: string[]) => {
    const { code, stdout, stderr } = await run(...args);
    assert.deepEqual([code, stderr.replaceAll(/^.* is usually a router's address.*\n/gm, '')], [0, ''], args.join(' '));
    return stdout;
  };
  const json = async <T>(...args: string[]) => JSON.parse(await output(...args, '--json')) as T;
  return { dir, server, run, output, json };
}
