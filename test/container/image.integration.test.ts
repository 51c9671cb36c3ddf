import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { chmod, chown, lstat, mkdir, readdir, readFile, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, it, type TestContext } from 'node:test';
import { Spec, Validation } from '@cyclonedx/cyclonedx-library';
import { nodeFetch } from '../../src/client/node-fetch.ts';
import { freePort } from '../config-files/hook-run.ts';
import { makeCertificates } from '../support/programs/certificates.ts';
import { readCompose } from '../support/compose-file.ts';
import { LIMIT_MS } from '../support/limit.ts';
import { type Exit, type Server, startServer } from '../support/server.ts';
import { missingTools } from '../support/programs/tools.ts';
import { eventually } from '../support/until.ts';
import { boxed, environmentOf, inBox, type Restrictions } from './box.ts';
import { type Buildah, createBuildah, type ImageConfig } from './buildah.ts';
import { buildImage, SOURCE } from './build.ts';

/** As in config/compose.yaml. */
const STOP_MS = 10_000;

const tools = {
  buildah: 'buildah',
  busybox: 'busybox-static',
  unshare: 'util-linux',
  nsenter: 'util-linux',
  python3: 'python3',
  'docker-compose': 'docker-compose',
};
const skip = missingTools(tools) || (process.getuid?.() !== 0 && 'mounting needs root');

describe('the image of the Dockerfile', { skip }, () => {
  let buildah: Buildah;
  let image: ImageConfig;
  /** Root folder of a container of it. */
  let root: string;
  let limits: Restrictions;
  let composed: Readonly<Record<string, string>>;

  before(async () => {
    buildah = await createBuildah();
    const name = await buildImage(buildah);
    image = await buildah.config(name);
    root = await buildah.unpack(name);
    const { ippool } = await readCompose(join(SOURCE, 'config/compose.yaml'));
    limits = { pids: ippool?.pids_limit ?? 0 };
    composed = ippool?.environment ?? {};
  });
  after(() => buildah.remove());

  it('runs ippool as process 1, so that SIGTERM reaches it, as a user that is a number', () => {
    assert.deepEqual(image.Entrypoint, ['ippool']);
    assert.deepEqual(image.Cmd ?? [], []);
    assert.match(image.User ?? '', /^[1-9]\d*:[1-9]\d*$/);
    assert.equal(image.StopSignal, 'SIGTERM');
  });

  it('listens on all addresses of the container, and keeps its data in the one volume', async () => {
    const { IPPOOL_HOST, IPPOOL_DATA, NODE_ENV } = environmentOf(image);
    assert.deepEqual([IPPOOL_HOST, NODE_ENV], ['0.0.0.0', 'production']);
    assert.deepEqual(Object.keys(image.Volumes ?? {}), [IPPOOL_DATA]);
    assert.deepEqual(Object.keys(image.ExposedPorts ?? {}), ['8080/tcp']);
    const { uid, gid, mode } = await stat(join(root, IPPOOL_DATA ?? ''));
    assert.equal(`${uid}:${gid}`, image.User);
    assert.equal(mode & 0o777, 0o700);
  });

  it('has no programs but Node, busybox, and ours', async () => {
    const programs = await readdir(join(root, 'usr/bin'), { withFileTypes: true });
    const files = programs.filter((entry) => entry.isFile()).map(({ name }) => name);
    // flock: the busybox of Debian, which stands in for the official one, lacks it.
    assert.deepEqual(files.sort(), ['busybox', 'flock', 'healthcheck', 'ippool', 'node']);
    assert.deepEqual(
      (await readdir(root)).filter((name) => /^(?:app|data|image|root|home)$/.test(name)),
      [],
    );
  });

  it('has one time for all files, so that an unchanged layer keeps its digest', async () => {
    for (const name of ['node', 'ippool', 'sh']) {
      assert.equal((await lstat(join(root, 'usr/bin', name))).mtimeMs, 0, name);
    }
  });

  it('has the binary of Node unchanged, so that its published checksum matches', async () => {
    const base = await readFile(join(buildah.folder, 'base/root/usr/bin/node'));
    assert.ok(base.equals(await readFile(join(root, 'usr/bin/node'))));
  });

  it('tells scanners what is in it', async () => {
    const purls = (
      await Promise.all(
        ['ippool', 'system'].map(async (name) => {
          const text = await readFile(join(root, `var/lib/db/sbom/${name}.cdx.json`), 'utf8');
          assert.equal(await new Validation.JsonStrictValidator(Spec.Version.v1dot5).validate(text), null);
          const bom = JSON.parse(text) as { components: { purl: string }[] };
          return bom.components.map(({ purl }) => purl);
        }),
      )
    ).flat();
    const { packages } = JSON.parse(await readFile(join(SOURCE, 'package-lock.json'), 'utf8')) as {
      packages: Record<string, { version: string }>;
    };
    // One that we import, one that only a package imports, one with a scope.
    for (const name of ['koa', 'raw-body', '@grpc/grpc-js']) {
      const purl = `pkg:npm/${name.replace('@', '%40')}@${packages[`node_modules/${name}`]?.version ?? ''}`;
      assert.ok(purls.includes(purl), `${purl} is not in ${purls.join(' ')}`);
    }
    assert.ok(!purls.some((purl) => purl.startsWith('pkg:npm/esbuild@')), 'esbuild makes the bundle, and is not in it');
    for (const start of ['pkg:generic/node@24.', 'pkg:generic/busybox@1.', 'pkg:deb/debian/libc6@2.']) {
      assert.ok(
        purls.some((purl) => purl.startsWith(start)),
        start,
      );
    }
    assert.match(await readFile(join(root, 'var/lib/dpkg/status.d/libc6'), 'utf8'), /^Version: /m);
  });

  it('has the address of a VM again after SIGTERM and a new container on the same volume', async (t) => {
    const volume = await newVolume('kept');
    const first = await start(t, volume);
    const given = await allocate(first, 'vm-1');
    assert.equal(given.status, 201);
    assert.deepEqual(await terminate(first), { code: 0, signal: null });

    const second = await start(t, volume);
    const again = await allocate(second, 'vm-1');
    assert.deepEqual(again, { ...given, status: 200 });
    assert.deepEqual(await terminate(second), { code: 0, signal: null });
  });

  it('needs nothing that config/compose.yaml takes away', async (t) => {
    const server = await start(t, await newVolume('strict'));
    const process = await hostPid(server);
    const status = await readFile(`/proc/${process}/status`, 'utf8');
    const [uid = '', gid = ''] = (image.User ?? '').split(':');
    assert.match(status, new RegExp(`^Uid:\\s+${uid}\\s+${uid}\\s`, 'm'));
    assert.match(status, new RegExp(`^Gid:\\s+${gid}\\s+${gid}\\s`, 'm'));
    assert.match(status, /^Groups:\s*$/m);
    assert.match(status, /^CapEff:\s+0+$/m);
    assert.match(status, /^CapBnd:\s+0+$/m);
    assert.match(status, /^NoNewPrivs:\s+1$/m);
    assert.match(status, /^NSpid:\s+\d+\s+1$/m); // process 1 gets no signal that it has no handler for
    const mounts = await readFile(`/proc/${process}/mountinfo`, 'utf8');
    assert.match(mounts, /^\d+ \d+ \S+ \S+ \/ ro[, ]/m);
    assert.match(
      await readFile(`/proc/${process}/limits`, 'utf8'),
      new RegExp(`^Max processes\\s+${limits.pids} `, 'm'),
    );
    assert.equal((await allocate(server, 'vm-1')).status, 201);
  });

  it('is checked by a script that finds the address of --host and --port, and notices that the server no longer responds', async (t) => {
    const { Test, Interval = 0, Timeout = 0 } = image.Healthcheck ?? {};
    assert.deepEqual(Test, ['CMD', 'healthcheck']);
    assert.ok(Interval <= 30e9 && Timeout <= 5e9 && Timeout < Interval);
    const server = await start(t, await newVolume('checked'), ['--host', '127.0.0.2']); // at --port 0, a free one
    await untilHealthy(server);
    process.kill(await hostPid(server), 'SIGSTOP');
    assert.equal((await exec(server, ['healthcheck'])).code, 1);
  });

  it('is checked in the same way on the socket of --socket', async (t) => {
    const server = await start(t, await newVolume('socket'), ['--socket', '/var/lib/ippool/ippool.sock']);
    await untilHealthy(server);
    process.kill(await hostPid(server), 'SIGSTOP');
    assert.equal((await exec(server, ['healthcheck'])).code, 1);
  });

  it('is checked in the same way over TLS', async (t) => {
    const volume = await newVolume('tls');
    makeCertificates(volume);
    await chmod(join(volume, 'key.pem'), 0o644);
    const files = ['--tls-cert', '/var/lib/ippool/cert.pem', '--tls-key', '/var/lib/ippool/key.pem'];
    const server = await start(t, volume, [...files, '--data', '/var/lib/ippool/data']);
    await untilHealthy(server);
    process.kill(await hostPid(server), 'SIGSTOP');
    assert.equal((await exec(server, ['healthcheck'])).code, 1);
  });

  it('keeps the CA of --tls-auto in the volume, where its command line finds it', async (t) => {
    const volume = await newVolume('tls-auto');
    const auto = { IPPOOL_TLS_AUTO: 'true', IPPOOL_TLS_NAME: 'ippool.example.com' };
    const first = await start(t, volume, [], auto);
    await untilHealthy(first);
    const created = await exec(first, 'env IPPOOL_TLS_AUTO=true ippool token create admin --role admin -q'.split(' '));
    assert.equal(created.code, 0, created.stderr);
    const request = nodeFetch(undefined, { ca: await readFile(join(volume, 'tls/ca.pem')) });
    await terminate(first);

    const { port } = new URL((await start(t, volume, [], auto)).url);
    // Node checks the certificate against the name in `Host`.
    const headers = { host: auto.IPPOOL_TLS_NAME, authorization: `Bearer ${created.stdout.trim()}` };
    const response = await request(`https://127.0.0.1:${port}/api/v1/networks`, { method: 'GET', headers });
    assert.equal(response.status, 200, await response.text());
  });

  it('is checked without the proxy of the environment, and not on the port of the metrics', async (t) => {
    const volume = await newVolume('metrics');
    const proxy = `http://127.0.0.1:${await freePort()}`;
    const withProxy = ['env', `http_proxy=${proxy}`, `HTTPS_PROXY=${proxy}`, 'NODE_USE_ENV_PROXY=1'];
    for (const args of [[], ['--host', '::'], ['--host', '::1'], ['--socket', '/var/lib/ippool/ippool.sock']]) {
      const server = await start(t, volume, ['--metrics-port', `127.0.0.1:${await freePort()}`, ...args]);
      await untilHealthy(server, withProxy, args.join(' '));
      await terminate(server);
    }
  });

  it('names a file that root has left in the volume, and the command that repairs it', async (t) => {
    const volume = await newVolume('foreign-file');
    await terminate(await start(t, volume));
    const [program, ...args] = boxed(image, root, volume, limits, ['ippool', '--port', '0']);
    for (const name of [
      'LOCK',
      ...(await readdir(volume))
        .filter((file) => file.startsWith('journal-'))
        .sort()
        .slice(-1),
    ]) {
      await chown(join(volume, name), 0, 0);
      const { code, stderr } = await collect(program, args, environmentOf(image));
      assert.equal(code, 74, stderr);
      assert.ok(stderr.includes(`/var/lib/ippool/${name} belongs to root`), stderr);
      assert.ok(stderr.includes(`chown -R ${image.User} /var/lib/ippool`), stderr);
      execFileSync('chown', ['-R', image.User ?? '', volume]);
    }
    assert.equal((await allocate(await start(t, volume), 'vm-1')).status, 201);
  });

  it('has the command line, time zones, and the certificates of public authorities', async (t) => {
    const server = await start(t, await newVolume('used'));
    await allocate(server, 'vm-1');
    const { stdout, stderr } = await exec(server, ['ippool', 'list', '--json']); // though a flag sets the port
    assert.match(stdout, /"vm-1"/, stderr);
    const script = `[new Date(0).getHours(), require('tls').rootCertificates.length > 99, require('os').userInfo().username]`;
    const { stdout: known } = await exec(server, ['env', 'TZ=Asia/Tokyo', 'node', '-p', script]);
    assert.equal(known.trim(), "[ 9, true, 'ippool' ]");
  });

  it('uses its compile cache, and limits the young generation', async (t) => {
    const server = await start(t, await newVolume('cached'));
    assert.match(await readFile(`/proc/${await hostPid(server)}/cmdline`, 'utf8'), /--max-semi-space-size=4/);
    const { stderr } = await exec(server, ['env', 'NODE_DEBUG_NATIVE=COMPILE_CACHE', 'ippool', 'list']);
    assert.match(stderr, /connection-\w+\.js was accepted/);
  });

  it('runs ippool by each path that a script may use', async (t) => {
    const server = await start(t, await newVolume('paths'));
    for (const command of [['/bin/ippool'], ['/usr/bin/ipam'], ['node', '/usr/bin/ippool']]) {
      assert.match((await exec(server, [...command, 'version'])).stdout, /^ippool, /, command.join(' '));
    }
  });

  it('names the cause when the root file system has no /dev/null', async () => {
    await rm(join(root, 'dev'), { recursive: true, force: true });
    const { code, stderr } = await collect(
      '/usr/sbin/chroot',
      [root, 'ippool', '--port', '0', '--data', '/tmp/data'],
      environmentOf(image),
    );
    assert.equal(code, 74);
    assert.match(stderr, /\/dev\/null does not exist/);
  });

  /** An empty folder that belongs to the user of the image, as Docker makes a named volume. */
  async function newVolume(name: string): Promise<string> {
    const volume = join(buildah.folder, name);
    await mkdir(volume, { mode: 0o700 });
    const [uid = 0, gid = 0] = (image.User ?? '').split(':').map(Number);
    await chown(volume, uid, gid);
    return volume;
  }

  async function start(t: TestContext, volume: string, args: readonly string[] = [], env = {}): Promise<Server> {
    const server = await startServer({
      args,
      command: boxed(image, root, volume, limits, image.Entrypoint ?? []),
      env: { ...environmentOf(image), ...composed, ...env },
    });
    t.after(() => server.kill('SIGKILL'));
    return server;
  }

  /** Repeats the check, as a container runtime does: it gives up after a second or two, which a busy machine may exceed. */
  function untilHealthy(server: Server, prefix: readonly string[] = [], message?: string): Promise<void> {
    return eventually(async () => assert.equal((await exec(server, [...prefix, 'healthcheck'])).code, 0, message), {
      everyMs: 250,
    });
  }

  /** Runs a command as `docker exec` does. */
  async function exec(server: Server, command: readonly string[]): Promise<Output> {
    const [program, ...args] = inBox(image, await hostPid(server), command);
    return collect(program, args, { ...environmentOf(image), ...composed });
  }
});

interface Output {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

function collect(program: string, args: readonly string[], env: Readonly<Record<string, string>>): Promise<Output> {
  return new Promise((resolve) => {
    const child = execFile(program, args, { env, timeout: LIMIT_MS }, (_, stdout, stderr) => {
      resolve({ code: child.exitCode, stdout, stderr });
    });
  });
}

async function allocate(server: Server, vmId: string): Promise<{ status: number; body: unknown }> {
  const answer = await fetch(`http://127.0.0.1:${new URL(server.url).port}/api/v1/ip/allocate`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ vm_id: vmId }),
  });
  return { status: answer.status, body: await answer.json() };
}

/** Stops as a container runtime does: SIGTERM to process 1, and SIGKILL to one that does not care. */
async function terminate(server: Server): Promise<Exit> {
  process.kill(await hostPid(server), 'SIGTERM'); // unshare ignores it, and ends with the code of that one
  const late = setTimeout(() => void server.kill('SIGKILL'), STOP_MS);
  return server.exited.finally(() => clearTimeout(late));
}

/** Process 1 of the box, as this host numbers it. */
async function hostPid({ pid }: Server): Promise<number> {
  return Number((await readFile(`/proc/${pid}/task/${pid}/children`, 'utf8')).trim());
}
