import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { argumentsOf } from '../../src/features/cluster/etcd-member/arguments.ts';
import { checkClusterFile, memberClientAddress, parseHostPort, parseMembers } from '../../src/config/cluster-file.ts';

const THREE = { '1': 'a:5001', '2': 'b:5002', '3': 'c:5003' };
const FILE = { node_id: 1, cluster_id: 100, raft_addr: 'a:5001', data_dir: 'd', initial_members: THREE };
const read = (more: object) => checkClusterFile({ ...FILE, ...more }, (field) => `"${field}" in cluster.json`);

describe('cluster.json', () => {
  it('a cluster.json written by go-ipam is read, even with omitted fields', () => {
    const file = read({ api_addr: '', join: false, enable_single_node: false });
    assert.deepEqual(file, { ...FILE, api_addr: '', join: false, enable_single_node: false });
    assert.deepEqual(read({}), file);
  });

  const refused: readonly [string, object][] = [
    ['node_id', { node_id: 0 }],
    ['node_id', { node_id: '1' }],
    ['node_id', { node_id: 1.5 }],
    ['node_id', { node_id: 'a,b' }],
    ['tls_auto', { tls_auto: 'yes' }],
    ['node_id', { node_id: undefined }],
    ['cluster_id', { cluster_id: -1 }],
    ['raft_addr', { raft_addr: 'a' }],
    ['raft_addr', { raft_addr: 'a:0' }],
    ['raft_addr', { raft_addr: 'a:70000' }],
    ['raft_addr', { raft_addr: undefined }],
    ['api_addr', { api_addr: 'nowhere' }],
    ['client_addr', { client_addr: 'nowhere' }],
    ['data_dir', { data_dir: '' }],
    ['join', { join: 'yes' }],
    ['enable_single_node', { enable_single_node: 1 }],
    ['initial_members', { initial_members: {} }],
    ['initial_members', { initial_members: [] }],
    ['initial_members', { initial_members: { one: 'a:1' } }],
    ['initial_members', { initial_members: { '1': 'a:5001', '2': 'b' } }],
    ['initial_members', { initial_members: { '1': 'a:5001', '2': 'a:5001' } }],
    ['initial_members', { initial_members: { '2': 'b:5002' } }],
    ['initial_members', { initial_members: { '1': 'other:5001' } }],
  ];
  for (const [field, more] of refused) {
    it(`reading cluster.json fails with an error that names ${field} if the file contains ${JSON.stringify(more)}`, () => {
      assert.throws(() => read(more), { code: 'usage', message: new RegExp(`^"${field}" in cluster.json`) });
    });
  }

  it('the cluster.json of a node that joins an existing cluster need not list that node in initial_members', () => {
    assert.deepEqual(read({ node_id: 4, raft_addr: 'd:5004', join: true }).initial_members, THREE);
  });

  it('cluster.json accepts host names such as hv1 as node IDs', () => {
    const file = read({ node_id: 'hv1', initial_members: { hv1: 'a:5001', 'hv2.example.com': 'b:5002' } });
    assert.equal(file.node_id, 'hv1');
    assert.throws(() => read({ initial_members: { '1': 'a:5001', 'b=c': 'b:5002' } }), /invalid node ID "b=c"/);
  });

  it('cluster.json may omit initial_members if enable_single_node is set, and the node is then the only member', () => {
    const file = read({ initial_members: undefined, enable_single_node: true });
    assert.deepEqual(file.initial_members, { '1': 'a:5001' });
  });
});

describe('members on the command line', () => {
  it('cluster members on the command line are parsed as in go-ipam', () => {
    assert.deepEqual(parseMembers('1:a:5001, 2:b:5002'), { '1': 'a:5001', '2': 'b:5002' });
    for (const text of ['', 'a:1', '1:a:1,1:b:1', '1=a:1', '1:']) assert.equal(parseMembers(text), undefined, text);
  });
});

describe('an address', () => {
  it('parseHostPort reads a cluster address as host:port or [IPv6]:port, and rejects other forms', () => {
    assert.deepEqual(parseHostPort('node-1.example.com:5001'), { host: 'node-1.example.com', port: 5001 });
    assert.deepEqual(parseHostPort('[fd00::1]:5001'), { host: 'fd00::1', port: 5001 });
    for (const text of ['a', 'a:', ':1', 'fd00::1:5001', 'a b:1', 'a:99999']) {
      assert.equal(parseHostPort(text), undefined);
    }
  });
});

describe('the etcd of a node', () => {
  const settings = { file: read({}), binary: 'etcd', tls: undefined };
  const beginning = { state: 'new', members: { '1': 'http://a:5001' } } as const;
  const flags = (more: object = {}) => argumentsOf({ ...settings, ...more }, beginning);

  it("a node's etcd accepts clients from this machine only, unless client_addr is set", () => {
    assert.equal(memberClientAddress(settings.file), '127.0.0.1:6001');
    assert.ok(flags().includes('--listen-client-urls=http://127.0.0.1:6001'));
    assert.equal(
      memberClientAddress(read({ raft_addr: 'a:65000', initial_members: { '1': 'a:65000' } })),
      '127.0.0.1:64000',
    );
    assert.equal(memberClientAddress(read({ client_addr: '10.0.0.1:2379' })), '10.0.0.1:2379');
  });

  it("a node's etcd listens for peers on the raft_addr from cluster.json, or on all addresses if raft_addr is a host name other than localhost", () => {
    assert.ok(flags().includes('--listen-peer-urls=http://0.0.0.0:5001'));
    assert.ok(flags().includes('--initial-advertise-peer-urls=http://a:5001'));
    const file = read({ raft_addr: 'localhost:5001', initial_members: { '1': 'localhost:5001' } });
    assert.ok(flags({ file }).includes('--listen-peer-urls=http://localhost:5001'));
  });

  it("with tls_auto, a node's etcd listens on all addresses, because the node's own IP may be missing at boot", () => {
    const file = read({ raft_addr: '10.0.0.1:5001', initial_members: { '1': '10.0.0.1:5001' }, tls_auto: true });
    assert.ok(flags({ file }).includes('--listen-peer-urls=http://0.0.0.0:5001'));
  });

  it('a cluster node that is configured with TLS starts its etcd with HTTPS and mandatory client certificates', () => {
    const found = flags({ tls: { ca: 'ca.pem', cert: 'cert.pem', key: 'key.pem' } });
    for (const flag of ['--client-cert-auth', '--peer-client-cert-auth', '--peer-trusted-ca-file=ca.pem']) {
      assert.ok(found.includes(flag), flag);
    }
    assert.ok(found.filter((flag) => flag.includes('-urls=')).every((flag) => flag.includes('=https://')));
  });
});
