// Real etcd replays its log within milliseconds and cannot be paused there, so a small HTTP server stands in for it.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { it, type TestContext } from 'node:test';
import type { MemberSettings } from '../../../../src/config/member-settings.ts';
import { findLostQuorum } from '../../../../src/features/cluster/etcd-member/bootstrap.ts';
import { freePorts } from '../../../support/programs/etcd.ts';

const REPLAY_MS = 100;
const TIMEOUT_MS = 60_000;

/** Starts a fake hv2 that lists the `earlier` members until it has replayed its log, and then hv1, hv2, and hv3. Only hv2 is up. */
async function restartedMember(t: TestContext, earlier: string[]): Promise<MemberSettings> {
  const ports = await freePorts(4);
  const addressOf = (name: string) => `127.0.0.1:${ports[Number(name.at(-1)) - 1]}`;
  let replayedAt: number | undefined;
  const server = createServer((_, response) => {
    const now = performance.now();
    replayedAt ??= now + REPLAY_MS;
    const names = now < replayedAt ? earlier : ['hv1', 'hv2', 'hv3'];
    // On a stalled machine, an idle connection could time out just as it is reused.
    response.setHeader('Connection', 'close');
    response.end(JSON.stringify(names.map((name) => ({ name, peerURLs: [`http://${addressOf(name)}`] }))));
  });
  await once(server.listen(ports[1], '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  return { file: { node_id: 'hv2', raft_addr: addressOf('hv2') } } as MemberSettings;
}

for (const earlier of [['hv1'], ['hv1', 'hv2'], ['hv1', 'hv2', 'hv4']]) {
  it(`a node reports a lost quorum only after its restarted member has replayed its log (first list: ${earlier.join(', ')})`, async (t) => {
    const settings = await restartedMember(t, earlier);
    assert.equal(await findLostQuorum(settings, TIMEOUT_MS), undefined);
    const lost = { reached: 1, total: 3, node: 'hv2', missing: ['hv1', 'hv3'] };
    assert.deepEqual(await findLostQuorum(settings, TIMEOUT_MS), lost);
  });
}
