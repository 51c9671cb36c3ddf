import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { connect } from 'node:tls';
import { openAuthority } from '../../../../src/server/auto-tls/authority.ts';
import { RenewingCertificate } from '../../../../src/server/auto-tls/renewing-certificate.ts';
import { clientTlsFrom, keepMemberCertificate } from '../../../../src/server/wiring/member-tls.ts';
import { loadConfig } from '../../../../src/config/load.ts';
import type { Tls } from '../../../../src/config/tls.ts';
import { memberResponds } from '../../../../src/features/cluster/etcd-member/bootstrap.ts';
import { MemberProcess } from '../../../../src/features/cluster/etcd-member/process.ts';
import { EtcdClient } from '../../../../src/features/cluster/etcd/client.ts';
import { LIMIT_MS } from '../../../support/limit.ts';
import { etcdBinary, missingEtcd } from '../../../support/programs/etcd-binary.ts';
import { freePorts } from '../../../support/programs/etcd.ts';
import { until } from '../../../support/until.ts';

const DAY_MS = 86_400_000;

async function startMember(t: TestContext, now: () => number) {
  const data_dir = mkdtempSync(join(tmpdir(), 'ippool-member-tls-'));
  const ports = await freePorts(2);
  const [raft_addr = '', client_addr] = ports.map((port) => `127.0.0.1:${port}`);
  const file = { node_id: 'hv1', cluster_id: 1, raft_addr, client_addr, data_dir };
  const cluster = join(data_dir, 'cluster.json');
  writeFileSync(cluster, JSON.stringify({ ...file, enable_single_node: true, tls_auto: true }));
  const settings = loadConfig({ cluster, 'etcd-binary': etcdBinary() }, undefined, {}).member!;
  const stopRenewals = await keepMemberCertificate(settings, assert.ifError, now);
  const member = new MemberProcess({ ...settings, fatal: assert.ifError, log: () => undefined, clock: Date.now });
  t.after(async () => {
    stopRenewals();
    await member.stop();
    rmSync(data_dir, { recursive: true });
  });
  await member.start();
  await until('the member responds', () => memberResponds(settings, raft_addr, LIMIT_MS));
  return { ports, data_dir, authorityDir: join(data_dir, 'tls') };
}

describe("an etcd member with certificates from the service's CA", { skip: missingEtcd() }, () => {
  it('an etcd member presents a renewed certificate on both ports without a restart', async (t) => {
    t.mock.timers.enable({ apis: ['setInterval'] });
    let time = Date.now();
    const { ports, data_dir, authorityDir } = await startMember(t, () => time);
    const tls = await clientTlsFrom(authorityDir);
    const expiryAt = async (port: number) => {
      const socket = connect({ host: '127.0.0.1', port, ...tls });
      await once(socket, 'secureConnect');
      const expiry = Date.parse(socket.getPeerCertificate().valid_to);
      socket.destroy();
      return expiry;
    };
    const first = await expiryAt(ports[0]!);
    time += 31 * DAY_MS;
    t.mock.timers.tick(10_000);
    for (const port of ports) {
      await until('the certificate is renewed', async () => (await expiryAt(port)) === first + 31 * DAY_MS);
    }
    assert.equal(statSync(join(data_dir, 'member.pem')).mode & 0o777, 0o600);
  });

  it("a cluster node's etcd accepts that node's client certificate, but not a client with no certificate or with the API's certificate", async (t) => {
    const { ports, authorityDir } = await startMember(t, Date.now);
    const canRead = async (tls: Tls) => {
      const client = new EtcdClient({ endpoints: [`https://127.0.0.1:${ports[1]}`], tls, now: Date.now });
      const [result] = await Promise.allSettled([client.range({ key: 'a' })]);
      client.close();
      return result.status === 'fulfilled';
    };
    const own = await clientTlsFrom(authorityDir);
    await until('the node can read', () => canRead(own));
    const authority = await openAuthority(authorityDir);
    const api = await RenewingCertificate.issue({ authority, names: () => ['127.0.0.1'], now: Date.now });
    assert.equal(await canRead({ ca: own.ca! }), false);
    assert.equal(await canRead({ ca: own.ca!, ...api.current }), false);
  });
});
