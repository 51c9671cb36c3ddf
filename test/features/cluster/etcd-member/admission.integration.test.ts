// A real leader sends its log at once, so a small HTTP server stands in for one that has not sent anything yet.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type IncomingMessage } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { claimedMemberOf, PeerAdmission } from '../../../../src/features/cluster/etcd-member/gate/admission.ts';
import { CONFIRM_PATH, headersFor, isOwnProof } from '../../../../src/features/cluster/etcd-member/gate/proof.ts';
import { getFromPeer, peersIn } from '../../../../src/features/cluster/etcd-member/peer-port.ts';
import { etcdBinary, missingEtcd } from '../../../support/programs/etcd-binary.ts';
import { freePorts } from '../../../support/programs/etcd.ts';
import { eventually } from '../../../support/until.ts';

it(
  'an added member that restarts before it has received the log admits its leader, and no stranger',
  { skip: missingEtcd() },
  async (t) => {
    const [leaderPort, peerPort, clientPort] = await freePorts(3);
    // This address leads to loopback too, but a member with a loopback address would need no proof.
    const leader = { host: `0.0.0.0:${leaderPort}`, key: 'key of the leader' };
    const own = { host: `0.0.0.0:${peerPort}`, key: 'own key' };
    const etcd = `http://127.0.0.1:${peerPort}`;

    const members = [leader, own].map(({ host }, index) => ({ id: index + 1, peerURLs: [`http://${host}`] }));
    const server = createServer((request, response) => {
      const { host, proof } = claimedMemberOf(request);
      response.setHeader('x-etcd-cluster-id', '1');
      if (request.url === '/members') response.end(JSON.stringify(members));
      else if (request.url === '/version') response.end('{"etcdserver":"3.4.0","etcdcluster":"3.4.0"}');
      else response.writeHead(request.url === CONFIRM_PATH && isOwnProof(leader, host, proof) ? 204 : 401).end();
    });
    await once(server.listen(leaderPort, '127.0.0.1'), 'listening');
    t.after(() => server.close().closeAllConnections());

    const folder = mkdtempSync(join(tmpdir(), 'ippool-admission-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const flags = [
      '--name=2',
      `--data-dir=${folder}`,
      `--initial-cluster=1=http://${leader.host},2=http://${own.host}`,
      '--initial-cluster-state=existing',
      `--initial-advertise-peer-urls=http://${own.host}`,
      `--listen-peer-urls=${etcd}`,
      `--advertise-client-urls=http://127.0.0.1:${clientPort}`,
      `--listen-client-urls=http://127.0.0.1:${clientPort}`,
    ];
    const withEtcd = async (work: () => Promise<void>) => {
      const child = spawn('setpriv', ['--pdeathsig', 'KILL', etcdBinary(), ...flags], {
        stdio: 'ignore',
        env: { PATH: process.env.PATH },
      });
      const exited = once(child, 'exit');
      try {
        await eventually(async () => void (await peersIn(await getFromPeer(`${etcd}/members`))));
        await work();
      } finally {
        child.kill('SIGKILL');
        await exited;
      }
    };

    const admission = new PeerAdmission(own, [leader.host], () => undefined);
    const admits = (headers: object) => admission.admits({ headers, socket: {} } as IncomingMessage, etcd);
    const admitsOnlyLeader = async () => {
      await eventually(async () => assert.equal(await admits(headersFor(leader, own.host)), true));
      assert.equal(await admits(headersFor({ ...leader, key: 'another key' }, own.host)), false);
      assert.equal(await admits({}), false);
    };

    await withEtcd(admitsOnlyLeader);
    await withEtcd(admitsOnlyLeader);
  },
);

it('a member that was added with a mistyped address does not keep the others out', async (t) => {
  const [port] = await freePorts(1);
  const other = { host: `0.0.0.0:${port}`, key: 'key of the other member' };
  const own = { host: 'own.invalid:5001', key: 'own key' };
  const members = [other.host, own.host, '10.1.0.256:5001'].map((host) => ({ peerURLs: [`http://${host}`] }));

  // This server is both the node's own etcd and the other member's gate.
  const server = createServer((request, response) => {
    if (request.url === CONFIRM_PATH) response.writeHead(204).end();
    else response.end(JSON.stringify(members));
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());

  const admission = new PeerAdmission(own, [], () => undefined);
  const request = { headers: headersFor(other, own.host), socket: {} } as IncomingMessage;
  await eventually(async () => assert.equal(await admission.admits(request, `http://127.0.0.1:${port}`), true));
});

it('a member without a gate, as one of 1.2.0, opens the port to nobody', async (t) => {
  const [port] = await freePorts(1);
  const own = { host: 'own.invalid:5001', key: 'own key' };
  const members = [`0.0.0.0:${port}`, own.host].map((host) => ({ peerURLs: [`http://${host}`] }));
  const server = createServer((_, response) => response.end(JSON.stringify(members)));
  await once(server.listen(port, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());

  const request = { headers: {}, socket: {} } as IncomingMessage;
  assert.equal(await new PeerAdmission(own, [], () => undefined).admits(request, `http://127.0.0.1:${port}`), false);
});
