// The settings whose absence a running container would not show, as Compose 1 reads them. test/real-host/docker starts the files.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { type ComposeService, readCompose } from '../support/compose-file.ts';
import { missingTools } from '../support/programs/tools.ts';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const ENV = { IPPOOL_PORT: '9000', OWNER_PASSWORD: 'of-owner', SERVE_PASSWORD: 'of-nodes' };
const NODES = ['ippool-1', 'ippool-2', 'ippool-3'];

/** `builder` is the first service that needs the image: parallel builds of one tag can fail, and Compose 1 would try to pull it. */
const FILES = {
  'compose.yaml': { servers: ['ippool'], builder: 'ippool', ports: [9000] },
  'compose.cluster.yaml': { servers: NODES, builder: 'ippool-1', ports: [8081, 8082, 8083, 9000] },
  'compose.postgres.yaml': { servers: NODES, builder: 'tables', ports: [8081, 8082, 8083, 9000] },
};

describe('the Compose files', { skip: missingTools({ 'docker-compose': 'docker-compose' }) }, () => {
  const read: Record<string, Readonly<Record<string, ComposeService>>> = {};
  before(async () => {
    for (const file of Object.keys(FILES)) read[file] = await readCompose(`${ROOT}config/${file}`, ENV);
  });

  for (const [file, { servers, builder, ports }] of Object.entries(FILES)) {
    it(`${file} publishes its ports on this host only`, () => {
      const published = Object.values(read[file]).flatMap((service) => service.ports ?? []);
      assert.deepEqual(
        published.sort(),
        ports.map((port) => `127.0.0.1:${port}:8080/tcp`),
      );
    });

    it(`${file} gives ippool no privileges, room for many commands, and more than the 15 s that a shutdown can take`, () => {
      for (const name of servers) {
        const { read_only, cap_drop, security_opt, privileged, cap_add, pids_limit, stop_grace_period } =
          read[file][name];
        assert.deepEqual([read_only, cap_drop, security_opt], [true, ['ALL'], ['no-new-privileges:true']]);
        assert.deepEqual([privileged, cap_add, pids_limit, stop_grace_period], [undefined, undefined, 1024, '20s']);
      }
    });

    it(`${file} builds the image once, before any service needs it`, () => {
      const services = read[file];
      assert.deepEqual(
        Object.keys(services).filter((name) => services[name].build),
        [builder],
      );
      for (const name of servers) assert.ok(name === builder || services[name].depends_on?.[builder], name);
    });
  }

  it('the nodes of both clusters have nginx as their only trusted proxy', () => {
    for (const services of [read['compose.cluster.yaml'], read['compose.postgres.yaml']]) {
      const address = services.nginx.networks?.default?.ipv4_address;
      assert.ok(address);
      for (const name of NODES) assert.equal(services[name].environment?.IPPOOL_TRUSTED_PROXY, address);
    }
  });

  it('compose.cluster.yaml stops the nodes before etcd, so that they deregister and free their names', () => {
    for (const name of NODES) {
      for (const member of ['etcd-1', 'etcd-2', 'etcd-3']) {
        assert.ok(read['compose.cluster.yaml'][name].depends_on?.[member], `${name} needs ${member}`);
      }
    }
  });

  it('compose.postgres.yaml requires passwords', () =>
    assert.rejects(readCompose(`${ROOT}config/compose.postgres.yaml`, { OWNER_PASSWORD: 'x' }), /SERVE_PASSWORD/));

  it("docker-compose finds the cluster's file when run in examples/cluster, the folder that go-ipam uses", () => {
    const options = { cwd: `${ROOT}examples/cluster`, encoding: 'utf8' } as const;
    const names = execFileSync('docker-compose', ['config', '--services'], options);
    assert.deepEqual(names.trim().split('\n').sort(), Object.keys(read['compose.cluster.yaml']).sort());
  });
});
