import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync } from 'node:fs';
import { chown, lstat, mkdir, readdir, readFile, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, it, type TestContext } from 'node:test';
import { Spec, Validation } from '@cyclonedx/cyclonedx-library';
import { makeCertificates } from '../support/programs/certificates.ts';
import { LIMIT_MS, RAISED_LIMITS_ENV } from '../support/limit.ts';
import { missingTools } from '../support/programs/tools.ts';
import { sized } from '../support/size.ts';
import { eventually, until } from '../support/until.ts';
import { Box, environmentOf } from './box.ts';
import { type Buildah, createBuildah, type ImageConfig } from './buildah.ts';
import { buildImage, SOURCE } from './build.ts';
import { composeOptions, readmeOptions, type RunOptions } from './run-options.ts';

/** The number of health checks for each of four containers. */
const CHECKS = sized(5, 200);
const SOCKET = ['--socket', '/var/lib/ippool/ippool.sock'];

const tools = {
  buildah: 'buildah',
  busybox: 'busybox-static',
  curl: 'curl',
  nsenter: 'util-linux',
  runc: 'runc',
  ss: 'iproute2',
  'docker-compose': 'docker-compose',
};
const skip = missingTools(tools) || (process.getuid?.() !== 0 && 'runc needs root');

describe('the image of the Dockerfile', { skip }, () => {
  let buildah: Buildah;
  let image: ImageConfig;
  /** Root folder of a container of it. */
  let root: string;
  let composed: RunOptions;

  before(async () => {
    buildah = await createBuildah();
    const name = await buildImage(buildah);
    image = await buildah.config(name);
    root = await buildah.unpack(name);
    composed = await composeOptions();
  });
  after(() => buildah.remove());

  it('the image runs ippool as process 1, so that SIGTERM reaches it, under a numeric user ID', () => {
    assert.deepEqual(image.Entrypoint, ['ippool']);
    assert.deepEqual(image.Cmd ?? [], []);
    assert.match(image.User ?? '', /^[1-9]\d*:[1-9]\d*$/);
    assert.equal(image.StopSignal, 'SIGTERM');
  });

  it('the image listens on all addresses of the container, and keeps its data in one volume', async () => {
    const { IPPOOL_HOST, IPPOOL_DATA, NODE_ENV } = environmentOf(image);
    assert.deepEqual([IPPOOL_HOST, NODE_ENV], ['::', 'production']);
    assert.deepEqual(Object.keys(image.Volumes ?? {}), [IPPOOL_DATA]);
    assert.deepEqual(Object.keys(image.ExposedPorts ?? {}), ['8080/tcp']);
    const { uid, gid, mode } = await stat(join(root, IPPOOL_DATA ?? ''));
    assert.equal(`${uid}:${gid}`, image.User);
    assert.equal(mode & 0o777, 0o700);
  });

  it("the image contains no programs except Node, busybox, and ippool's own", async () => {
    const programs = await readdir(join(root, 'usr/bin'), { withFileTypes: true });
    const files = programs.filter((entry) => entry.isFile()).map(({ name }) => name);
    // flock: the busybox of Debian, which stands in for the official one, lacks it.
    assert.deepEqual(files.sort(), ['busybox', 'flock', 'healthcheck', 'ippool', 'node']);
    assert.deepEqual(
      (await readdir(root)).filter((name) => /^(?:app|data|image|root|home)$/.test(name)),
      [],
    );
  });

  it('the image has the scripts for hosts, ready to run', async () => {
    for (const name of ['hook-host.sh', 'vm-clone.sh', 'vm-hook.sh', 'vm-run.sh', 'libvirt/wrapper.sh']) {
      assert.ok((await lstat(join(root, 'usr/lib/ippool/config', name))).mode & 0o001, name);
    }
  });

  it('all files in the image have the same timestamp, so that an unchanged layer keeps its digest', async () => {
    for (const name of ['node', 'ippool', 'sh']) {
      assert.equal((await lstat(join(root, 'usr/bin', name))).mtimeMs, 0, name);
    }
  });

  it("the image contains Node's binary unchanged, so that its published checksum matches", async () => {
    const base = await readFile(join(buildah.folder, 'bases/node/usr/bin/node'));
    assert.ok(base.equals(await readFile(join(root, 'usr/bin/node'))));
  });

  it('the image lists its contents for vulnerability scanners', async () => {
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
    for (const start of [
      'pkg:generic/node@26.',
      'pkg:generic/busybox@1.',
      'pkg:deb/debian/libatomic1@',
      'pkg:deb/debian/libc6@2.',
    ]) {
      assert.ok(
        purls.some((purl) => purl.startsWith(start)),
        start,
      );
    }
    assert.match(await readFile(join(root, 'var/lib/dpkg/status.d/libc6'), 'utf8'), /^Version: /m);
  });

  it('the image works with the restrictions of config/compose.yaml', async (t) => {
    const server = await start(t, await newVolume('strict'));
    const status = await readFile(`/proc/${server.pid}/status`, 'utf8');
    const [uid = '', gid = ''] = (image.User ?? '').split(':');
    assert.match(status, new RegExp(`^Uid:\\s+${uid}\\s+${uid}\\s`, 'm'));
    assert.match(status, new RegExp(`^Gid:\\s+${gid}\\s+${gid}\\s`, 'm'));
    assert.match(status, /^Groups:\s*$/m);
    assert.match(status, /^CapEff:\s+0+$/m);
    assert.match(status, /^CapBnd:\s+0+$/m);
    assert.match(status, /^NoNewPrivs:\s+1$/m);
    assert.match(status, /^NSpid:\s+\d+\s+1$/m); // process 1 gets no signal that it has no handler for
    const mounts = await readFile(`/proc/${server.pid}/mountinfo`, 'utf8');
    assert.match(mounts, /^\d+ \d+ \S+ \S+ \/ ro[, ]/m);
    const limit = await server.exec(['cat', '/sys/fs/cgroup/pids/pids.max', '/sys/fs/cgroup/pids.max']); // version 1 or 2
    assert.equal(Number(limit.stdout), composed.pids);
    assert.equal((await allocate(server, 'vm-1')).status, 201);
  });

  it("many commands can run at once within config/compose.yaml's limit on processes", async (t) => {
    const server = await start(t, await newVolume('parallel'));
    // The server is stopped until all commands have connected, so that they do run at once.
    process.kill(server.pid, 'SIGSTOP');
    const commands = Array.from({ length: 12 }, (_, index) =>
      server.exec(['ippool', 'allocate', '--vm', `vm-${index}`]),
    );
    const connections = () => server.inNetwork('ss', '--no-header', '--tcp', 'dport = 8080');
    let isOver = false;
    void Promise.race(commands).then(() => (isOver = true));
    await until(async () => isOver || (await connections()).match(/\n/g)?.length === commands.length);
    process.kill(server.pid, 'SIGCONT');
    for (const { code, stderr } of await Promise.all(commands)) assert.equal(code, 0, stderr);
  });

  it("the image's health check runs every 30 seconds, and times out before the next one begins", () => {
    const { Test, Interval = 0, Timeout = 0 } = image.Healthcheck ?? {};
    assert.deepEqual(Test, ['CMD', 'healthcheck']);
    assert.ok(Interval === 30e9 && Timeout <= 5e9 && Timeout < Interval);
  });

  const checked: Record<string, (volume: string) => RunOptions> = {
    'at the address of --host and --port': () => ({ ...composed, args: ['--host', '127.0.0.2', '--port', '0'] }),
    'on a socket': () => ({ ...composed, args: SOCKET }),
    'over TLS': (volume) => {
      makeCertificates(volume);
      chmodSync(join(volume, 'key.pem'), 0o644);
      const files = ['--tls-cert', '/var/lib/ippool/cert.pem', '--tls-key', '/var/lib/ippool/key.pem'];
      return { ...composed, args: [...files, '--data', '/var/lib/ippool/data'] };
    },
    "under the README's docker run": readmeOptions,
  };
  for (const [how, optionsFor] of Object.entries(checked)) {
    it(`health checks of a server that runs ${how} leave no process behind in the container, even if they hang or are killed`, async (t) => {
      const volume = await newVolume(how);
      const server = create(t, volume, optionsFor(volume));
      await server.untilReady();
      for (let count = 1; count <= CHECKS; count++) {
        await untilHealthy(server);
        assert.deepEqual(server.processes(), [1], `after check ${count}: ${server.processes().join(' ')}`);
      }

      process.kill(server.pid, 'SIGSTOP');
      assert.equal((await server.exec(['healthcheck'])).code, 1);
      assert.deepEqual(server.processes(), [1]);
      await killWaitingCheck(server);
      assert.deepEqual(server.processes(), [1]);
      process.kill(server.pid, 'SIGCONT');
      await untilHealthy(server);
    });
  }

  it("the image's health check ignores proxy variables, and does not use the metrics port", async (t) => {
    const volume = await newVolume('metrics');
    const proxy = 'http://127.0.0.1:3128';
    const withProxy = ['env', `http_proxy=${proxy}`, `HTTPS_PROXY=${proxy}`, 'NODE_USE_ENV_PROXY=1'];
    for (const args of [[], ['--host', '0.0.0.0'], ['--host', '::1'], SOCKET]) {
      const server = await start(t, volume, ['--metrics-port', '127.0.0.1:9090', ...args]);
      await untilHealthy(server, withProxy, args.join(' '));
      await server.stop();
    }
  });

  it('the container exits if a file in its volume belongs to root, and names the file and the chown command that repairs it', async (t) => {
    const volume = await newVolume('foreign-file');
    await (await start(t, volume)).stop();
    for (const name of [
      'LOCK',
      ...(await readdir(volume))
        .filter((file) => file.startsWith('journal-'))
        .sort()
        .slice(-1),
    ]) {
      await chown(join(volume, name), 0, 0);
      const { code, stderr } = await create(t, volume, composed).exited;
      assert.equal(code, 74, stderr);
      assert.ok(stderr.includes(`/var/lib/ippool/${name} belongs to root`), stderr);
      assert.ok(stderr.includes(`chown -R ${image.User} /var/lib/ippool`), stderr);
      execFileSync('chown', ['-R', image.User ?? '', volume]);
    }
    assert.equal((await allocate(await start(t, volume), 'vm-1')).status, 201);
  });

  it('the image includes the CLI, time zones, and the certificates of public CAs', async (t) => {
    const server = await start(t, await newVolume('used'), ['--port', '8081']);
    await allocate(server, 'vm-1', 8081);
    const { stdout, stderr } = await server.exec(['ippool', 'list', '--json']); // though a flag sets the port
    assert.match(stdout, /"vm-1"/, stderr);
    const script = `[new Date(0).getHours(), require('tls').rootCertificates.length > 99, require('os').userInfo().username]`;
    const { stdout: known } = await server.exec(['env', 'TZ=Asia/Tokyo', 'node', '-p', script]);
    assert.equal(known.trim(), "[ 9, true, 'ippool' ]");
  });

  it('Node.js in the container image uses the compile cache, and runs the server with --max-semi-space-size=4', async (t) => {
    const server = await start(t, await newVolume('cached'));
    assert.match(await readFile(`/proc/${server.pid}/cmdline`, 'utf8'), /--max-semi-space-size=4/);
    const { stderr } = await server.exec(['env', 'NODE_DEBUG_NATIVE=COMPILE_CACHE', 'ippool', 'list']);
    assert.match(stderr, /connection-\w+\.js was accepted/);
  });

  it('in the container image, ippool runs as /bin/ippool, /usr/bin/ipam, and node /usr/bin/ippool', async (t) => {
    const server = await start(t, await newVolume('paths'));
    for (const command of [['/bin/ippool'], ['/usr/bin/ipam'], ['node', '/usr/bin/ippool']]) {
      assert.match((await server.exec([...command, 'version'])).stdout, /^ippool, /, command.join(' '));
    }
  });

  it('if the container has no /dev/null, the server exits with an error that says so', async () => {
    await rm(join(root, 'dev'), { recursive: true, force: true });
    const { status, stderr } = spawnSync('/usr/sbin/chroot', [root, 'ippool', '--port', '0', '--data', '/tmp/data'], {
      env: environmentOf(image),
      encoding: 'utf8',
      timeout: LIMIT_MS,
    });
    assert.equal(status, 74);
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

  function create(t: TestContext, volume: string, options: RunOptions): Box {
    const box = new Box({ image, root, volume, ...options, env: { ...RAISED_LIMITS_ENV, ...options.env } });
    t.after(() => box.remove());
    return box;
  }

  /** Starts a container as config/compose.yaml does, and waits until it is ready. */
  async function start(t: TestContext, volume: string, args: readonly string[] = []): Promise<Box> {
    const box = create(t, volume, { ...composed, args: [...composed.args, ...args] });
    await box.untilReady();
    return box;
  }
});

/** Repeats the check, as Docker does: it gives up after two seconds, which a busy machine may exceed. */
function untilHealthy(server: Box, prefix: readonly string[] = [], message?: string): Promise<void> {
  return eventually(async () => assert.equal((await server.exec([...prefix, 'healthcheck'])).code, 0, message), {
    everyMs: 250,
  });
}

/** Kills a check while it waits for a stopped server, as Docker does at the timeout. Tries again if the check gives up first. */
function killWaitingCheck(server: Box): Promise<void> {
  return eventually(async () => {
    // The output has the length of each listener's queue, which grows when the check connects.
    const queues = () => server.inNetwork('ss', '--listening', '--numeric', '--tcp', '--unix');
    const earlier = await queues();
    const check = server.exec(['healthcheck']);
    try {
      await until(async () => (await queues()) !== earlier);
      process.kill(server.execPid, 'SIGKILL');
    } finally {
      assert.equal((await check).code, 137);
    }
  });
}

async function allocate(server: Box, vmId: string, port = 8080): Promise<{ status: number; body: unknown }> {
  const flags = ['-sS', '--write-out', '%{http_code}', '--json', JSON.stringify({ vm_id: vmId })];
  const output = await server.inNetwork('curl', ...flags, `http://127.0.0.1:${port}/api/v1/ip/allocate`);
  return { status: Number(output.slice(-3)), body: JSON.parse(output.slice(0, -3)) };
}
