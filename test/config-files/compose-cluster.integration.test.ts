import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { type ComposeService, readCompose, runFirstRequest } from '../support/compose-file.ts';
import { missingTools } from '../support/programs/tools.ts';

const FILE = fileURLToPath(new URL('../../config/compose.cluster.yaml', import.meta.url));
const NODES = ['ippool-1', 'ippool-2', 'ippool-3'];
const MEMBERS = ['etcd-1', 'etcd-2', 'etcd-3'];

describe('config/compose.cluster.yaml', { skip: missingTools({ 'docker-compose': 'docker-compose' }) }, () => {
  let services: Readonly<Record<string, ComposeService>>;
  before(async () => {
    services = await readCompose(FILE, { IPPOOL_PORT: '9000' });
  });

  it('compose.cluster.yaml has three nodes, three etcd members, and nginx', () => {
    assert.deepEqual(Object.keys(services).sort(), [...MEMBERS, ...NODES, 'nginx'].sort());
  });

  it('compose.cluster.yaml builds the image once, in the first service that needs it', () => {
    assert.deepEqual(
      Object.keys(services).filter((name) => services[name]?.build),
      ['ippool-1'],
    );
    for (const name of NODES) assert.equal(services[name]?.image, services['ippool-1']?.image);
    // Otherwise, docker-compose 1 tries to pull the image before it has built it.
    for (const name of NODES.slice(1)) assert.ok(services[name]?.depends_on?.['ippool-1'], name);
  });

  it("docker-compose finds the cluster's compose file when run in examples/cluster, the folder that go-ipam uses", () => {
    const cwd = fileURLToPath(new URL('../../examples/cluster', import.meta.url));
    const names = execFileSync('docker-compose', ['config', '--services'], { cwd, encoding: 'utf8' });
    assert.deepEqual(names.trim().split('\n').sort(), Object.keys(services).sort());
  });

  it('compose.cluster.yaml gives every node a unique name, and all nodes the same etcd', () => {
    const endpoints = MEMBERS.map((name) => `http://${name}:2379`).join(',');
    for (const name of NODES) {
      const { environment } = services[name] ?? {};
      assert.equal(environment?.IPPOOL_NODE_ID, name);
      assert.equal(environment.IPPOOL_ETCD, endpoints);
      assert.equal(environment.IPPOOL_ADVERTISE_URL, `http://${name}:8080`);
    }
  });

  it('compose.cluster.yaml gives each etcd member the addresses of all members', () => {
    const cluster = MEMBERS.map((name) => `${name}=http://${name}:2380`).join(',');
    for (const name of MEMBERS) {
      const { environment, volumes } = services[name] ?? {};
      assert.equal(environment?.ETCD_NAME, name);
      assert.equal(environment.ETCD_INITIAL_CLUSTER, cluster);
      assert.equal(environment.ETCD_INITIAL_ADVERTISE_PEER_URLS, `http://${name}:2380`);
      assert.equal(environment.ETCD_ADVERTISE_CLIENT_URLS, `http://${name}:2379`);
      assert.deepEqual(volumes, [`${name}:${environment.ETCD_DATA_DIR ?? ''}:rw`]);
    }
  });

  it('the nodes in compose.cluster.yaml have nginx as their only trusted proxy', () => {
    const address = services.nginx?.networks?.default?.ipv4_address;
    assert.ok(address);
    for (const name of NODES) assert.equal(services[name]?.environment?.IPPOOL_TRUSTED_PROXY, address);
  });

  it('the example request in compose.cluster.yaml allocates an address', async () => {
    assert.equal(await runFirstRequest(FILE), '172.16.0.2');
  });

  it('compose.cluster.yaml publishes nginx and each node on this host only', () => {
    for (const [index, name] of NODES.entries()) {
      assert.deepEqual(services[name]?.ports, [`127.0.0.1:${8081 + index}:8080/tcp`]);
    }
    for (const name of MEMBERS) assert.equal(services[name]?.ports, undefined);
    assert.deepEqual(services.nginx?.ports, ['127.0.0.1:9000:8080/tcp']);
  });

  it('compose.cluster.yaml stops the nodes before etcd, so that they deregister and free their names', () => {
    for (const name of NODES)
      for (const member of MEMBERS) assert.ok(services[name]?.depends_on?.[member], `${name} needs ${member}`);
  });

  it('compose.cluster.yaml gives the nodes only the privileges that they need', () => {
    for (const name of NODES) {
      const { read_only, cap_drop, security_opt } = services[name] ?? {};
      assert.deepEqual([read_only, cap_drop, security_opt], [true, ['ALL'], ['no-new-privileges:true']]);
    }
  });
});
