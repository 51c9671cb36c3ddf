// `ippool serve` without --data, in another folder than last time.
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { runCli } from '../support/cli.ts';
import { freePorts } from '../support/programs/etcd.ts';
import { MAIN, type ServerOptions, startServer } from '../support/server.ts';

const FIXTURE = new URL('../compatibility/last-folder/fixture-v1/served.json', import.meta.url);

/** A user with a home folder, the working directories `first` and `second`, and a port. */
async function createUser(t: TestContext) {
  const root = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'ippool-last-')));
  t.after(() => fs.rmSync(root, { recursive: true }));
  const [home, first, second] = ['home', 'first', 'second'].map((name) => join(root, name));
  for (const folder of [home, first, second]) fs.mkdirSync(folder);
  const [port, otherPort] = await freePorts(2);
  const env = { HOME: home };

  /** Runs the server until it has given an address to a VM, and returns that address. */
  const serve = async (cwd: string, vm_id: string, options: ServerOptions = {}) => {
    const server = await startServer({ cwd, port, env, ...options });
    t.after(() => server.kill('SIGKILL'));
    const { ip } = await new Client({ server: server.url }).ip.allocate({ vm_id });
    await server.stop();
    return ip;
  };

  /** Returns the message of a start that must be refused. */
  const refusal = async (cwd: string) => {
    const { code, stderr } = await runCli(['serve', '--port', String(port)], { cwd, env });
    assert.equal(code, 78, stderr);
    assert.deepEqual(fs.readdirSync(cwd), []);
    return stderr;
  };

  const noteFile = () => {
    const folder = join(home, '.local/state/ippool');
    return join(folder, fs.readdirSync(folder)[0]);
  };
  return { root, home, first, second, otherPort, serve, refusal, noteFile };
}

describe('ippool serve in another folder than last time', () => {
  it('a new pool is refused, and both --data flags in the message work', async (t) => {
    const { first, second, serve, refusal } = await createUser(t);
    await serve(first, 'a');

    const [former, fresh] = [...(await refusal(second)).matchAll(/--data (\S+?)\.?\s/g)].map(([, path]) => path);
    assert.equal(await serve(second, 'b', { args: ['--data', former] }), '172.16.0.3');
    assert.equal(await serve(second, 'c', { args: ['--data', fresh] }), '172.16.0.2');

    // Both folders have a pool now, so neither start creates one.
    assert.equal(await serve(first, 'd'), '172.16.0.4');
    assert.equal(await serve(second, 'e'), '172.16.0.3');
  });

  it('a start that forgets --data is refused, unless the folder has been deleted', async (t) => {
    const { root, first, serve, refusal } = await createUser(t);
    const data = join(root, 'my data');
    await serve(first, 'a', { args: ['--data', data] });
    assert.ok((await refusal(first)).includes(`--data '${data}'`));

    fs.rmSync(data, { recursive: true });
    assert.equal(await serve(first, 'b'), '172.16.0.2');
  });

  it('another port and another clone have pools of their own', async (t) => {
    const { root, first, second, otherPort, serve } = await createUser(t);
    await serve(first, 'a');
    assert.equal(await serve(second, 'b', { port: otherPort }), '172.16.0.2');

    const clone = join(root, 'clone');
    const checkout = dirname(dirname(MAIN));
    for (const name of ['dist', 'package.json']) {
      fs.cpSync(join(checkout, name), join(clone, name), { recursive: true });
    }
    fs.symlinkSync(join(checkout, 'node_modules'), join(clone, 'node_modules'));
    assert.equal(await serve(clone, 'c', { command: [process.execPath, 'dist/main.js'] }), '172.16.0.2');
  });

  it('--memory, port 0, and a folder in a variable, as in the image, leave nothing in the home folder', async (t) => {
    const { root, home, first, serve } = await createUser(t);
    await serve(first, 'a', { args: ['--memory'] });
    await serve(first, 'a', { port: 0 });
    await serve(first, 'a', { env: { HOME: home, IPPOOL_DATA: join(root, 'volume') } });
    assert.deepEqual(fs.readdirSync(home), []);
  });

  it('a home folder that is missing or cannot be written hinders no start, and is not created', async (t) => {
    const { root, home, first, second, serve } = await createUser(t);
    await serve(first, 'a', { env: { HOME: join(root, 'missing') } });
    assert.equal(fs.existsSync(join(root, 'missing')), false);

    fs.writeFileSync(join(home, '.local'), '');
    await serve(first, 'a');
    await serve(second, 'b');
  });

  it("root leaves nothing in another user's home folder", { skip: process.getuid() !== 0 }, async (t) => {
    const { home, first, serve } = await createUser(t);
    fs.chownSync(home, 65_534, 65_534);
    await serve(first, 'a');
    assert.deepEqual(fs.readdirSync(home), []);
  });

  it('the note of format 1 is written and read, and a damaged or newer one hinders no start', async (t) => {
    const { first, second, serve, refusal, noteFile } = await createUser(t);
    await serve(first, 'a');
    const note = fs.readFileSync(FIXTURE, 'utf8').replace('/srv/ippool', first);
    assert.equal(fs.readFileSync(noteFile(), 'utf8'), note);
    await refusal(second);

    for (const text of [note.slice(0, 20), 'null', note.replace('"version":1', '"version":2')]) {
      fs.writeFileSync(noteFile(), text);
      await serve(second, 'b');
      fs.rmSync(join(second, 'ippool-data'), { recursive: true });
    }
  });
});
