import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { memberClientAddress, readClusterFile } from '../../../../src/config/cluster-file.ts';
import { EtcdClient } from '../../../../src/features/cluster/etcd/client.ts';
import { makeCertificates } from '../../../support/programs/certificates.ts';
import { runCli } from '../../../support/cli.ts';
import { LIMIT_MS } from '../../../support/limit.ts';
import { freePorts } from '../../../support/programs/etcd.ts';
import { etcdBinary, missingEtcd } from '../../../support/programs/etcd-binary.ts';
import { OwnMembers } from '../../../support/programs/own-members.ts';
import { missingTools } from '../../../support/programs/tools.ts';
import { until } from '../../../support/until.ts';

// About 12 s.
describe('nodes with certificates', { skip: missingEtcd() || missingTools({ openssl: 'openssl' }) }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-tls-'));
  const files =
    missingTools({ openssl: 'openssl' }) === false ? makeCertificates(folder) : { ca: '', cert: '', key: '' };
  const tls = ['--etcd-ca', files.ca, '--etcd-cert', files.cert, '--etcd-key', files.key];
  let nodes: OwnMembers;
  before(async () => {
    nodes = await OwnMembers.prepare(3, tls);
    await nodes.startAll();
  });
  after(async () => {
    await nodes.remove();
    rmSync(folder, { recursive: true });
  });

  it('nodes that use TLS certificates for etcd form a healthy cluster and share their allocations', async () => {
    const response = await nodes.call(2, 'POST', '/ip/allocate', { vm_id: 'vm-1' });
    assert.equal(response.status, 201);
    assert.equal((await nodes.call(3, 'GET', '/ip/vm-1')).status, 200);
    await until('all are seen to be healthy', async () => {
      return (await nodes.status(1)).members.every(({ healthy }) => healthy);
    });
  });

  it('the etcd of a cluster node that uses TLS refuses connections without a client certificate', async () => {
    const address = memberClientAddress(readClusterFile(join(nodes.dataDir(1), 'cluster.json')));
    const now = () => Date.now();
    const ask = async (url: string, more: object) => {
      const client = new EtcdClient({ endpoints: [url], now, ...more });
      try {
        return await client.range({ key: 'a' });
      } finally {
        client.close();
      }
    };
    const [ca, cert, key] = [files.ca, files.cert, files.key].map((file) => readFileSync(file));
    await assert.rejects(ask(`http://${address}`, {}), { code: 'store_unavailable' });
    await assert.rejects(ask(`https://${address}`, { tls: { ca } }), { code: 'store_unavailable' });
    assert.ok(await ask(`https://${address}`, { tls: { ca, cert, key }, timeoutMs: LIMIT_MS }));
  });

  it('a node that is added to a cluster with TLS certificates starts and serves the existing allocations', async () => {
    const [port = 0] = await freePorts(1);
    const addr = `127.0.0.1:${port}`;
    await until('etcd accepts a new member', async () => {
      return (await nodes.call(1, 'POST', '/cluster/nodes', { node_id: 4, addr })).status === 204;
    });
    nodes.addresses.set(4, addr);
    await nodes.configure(4);
    await nodes.start(4);
    assert.equal((await nodes.call(4, 'GET', '/ip/vm-1')).status, 200);
  });

  const refuses = async (args: readonly string[], code: number, names: RegExp) => {
    const finished = await runCli(['server', '--port', '0', ...args]);
    assert.equal(finished.code, code, finished.stderr);
    const last = finished.stderr.trimEnd().split('\n').at(-1) ?? '';
    assert.match(last, names);
    assert.match(last, /^ippool: /);
  };

  it('a node refuses to start with invalid or mismatched etcd certificate files, and names the flag at fault', async () => {
    const { ca, cert, key } = files;
    const other = makeCertificates(join(folder, 'other'));
    const away = ['--etcd', 'https://127.0.0.1:1'];
    const cases: readonly (readonly [readonly string[], RegExp])[] = [
      [['--etcd-ca', ca, '--etcd-cert', key, '--etcd-key', cert], /--etcd-cert .*certificate/],
      [['--etcd-ca', ca, '--etcd-cert', cert, '--etcd-key', cert], /--etcd-key .*key/],
      [['--etcd-ca', ca, '--etcd-cert', cert, '--etcd-key', other.key], /--etcd-key .*--etcd-cert/],
      [['--etcd-ca', key], /--etcd-ca .*CA certificates/],
      [['--etcd-cert', cert], /--etcd-cert and --etcd-key/],
      [['--etcd', 'http://127.0.0.1:1', '--etcd-ca', ca], /--etcd http:.*https:/],
    ];
    await Promise.all(
      cases.map(([args, names]) => refuses([...(args[0] === '--etcd' ? [] : away), ...args], 2, names)),
    );
  });

  it('if TLS to etcd fails, a starting node exits with an error that names --etcd-ca or --etcd-cert, depending on whose certificate was rejected', async () => {
    const { ca, cert, key } = files;
    const other = makeCertificates(join(folder, 'stranger'));
    const to = ['--etcd', `https://${memberClientAddress(readClusterFile(join(nodes.dataDir(1), 'cluster.json')))}`];
    await Promise.all([
      refuses([...to, '--etcd-cert', cert, '--etcd-key', key], 75, /--etcd-ca/),
      refuses([...to, '--etcd-ca', other.ca, '--etcd-cert', cert, '--etcd-key', key], 75, /--etcd-ca/),
      refuses([...to, '--etcd-ca', ca], 75, /--etcd-cert/),
      refuses([...to, '--etcd-ca', ca, '--etcd-cert', other.cert, '--etcd-key', other.key], 75, /--etcd-cert/),
    ]);
  });

  it('a node does not start its etcd member with a certificate that has expired or names the wrong IP', async () => {
    const alone = await OwnMembers.prepare(1);
    await alone.configure(1);
    const own = ['--cluster', '--config', join(alone.dataDir(1), 'cluster.json'), '--etcd-binary', etcdBinary()];
    const elsewhere = makeCertificates(join(folder, 'elsewhere'), { names: 'IP:10.9.9.9' });
    const expired = makeCertificates(join(folder, 'expired'), { days: 0 });
    const flagsOf = ({ ca, cert, key }: typeof files) => ['--etcd-ca', ca, '--etcd-cert', cert, '--etcd-key', key];
    await refuses([...own, ...flagsOf(elsewhere)], 2, /--etcd-cert .*127\.0\.0\.1/);
    await refuses([...own, ...flagsOf(expired)], 75, /renew/);
    await alone.remove();
  });

  it('a cluster node refuses to start with --etcd-ca but without --etcd-cert', async () => {
    const config = join(nodes.dataDir(1), 'cluster.json');
    const { code, stderr } = await runCli(['server', '--cluster', '--config', config, '--etcd-ca', files.ca]);
    assert.equal(code, 2);
    assert.match(stderr, /--etcd-cert/);
  });
});
