import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from '../../../src/client/client.ts';
import { MemoryStore } from '../../../src/store/memory.ts';
import { TIME_LIMITS } from '../../../src/time-limits.ts';
import { LIMIT_MS } from '../../support/limit.ts';
import { missingEtcd } from '../../support/programs/etcd-binary.ts';
import { startEtcd } from '../../support/programs/etcd.ts';
import { type Server, startServer } from '../../support/server.ts';
import { until } from '../../support/until.ts';
import { machineOf, nicOf, startSite } from './site.ts';

const GROUP = { hosts: ['hv1', 'hv2'], vms: ['vm1'] };

describe('a living host in a fenced group', () => {
  it('keeps its VM if a slow store delays its answer within the raised limits', { skip: missingEtcd() }, async (t) => {
    const etcd = await startEtcd();
    const nodes: Server[] = [];
    t.after(async () => {
      await Promise.all(nodes.map((node) => node.kill('SIGKILL')));
      await etcd.stop();
    });
    for (const id of 'ab') nodes.push(await startServer({ args: ['--etcd', etcd.endpoints[0], '--node-id', id] }));
    const [a, b] = nodes.map(({ url }) => new Client({ server: url, timeout: LIMIT_MS }));
    const [hv1, hv2] = [a.hosts.as(machineOf(1)), b.hosts.as(machineOf(2))];
    const bindings = [{ networks: ['lan'] }];
    const start = { reason: 'start', nics: [nicOf(1)] };
    const holds = async () => (await hv1.getVm('hv1', 'vm1')).held.map(({ id }) => id);
    await a.networks.add({ name: 'lan', cidr: '10.9.0.0/24', unique_mac: true });
    await hv1.report('hv1', { bindings });
    await hv2.report('hv2', { bindings });
    await hv1.declareVm('hv1', 'vm1', start);
    await a.fencedGroups.set('ha', GROUP);

    const answerLate = async () => {
      await until('hv1 is asked', async () => (await holds()).length > 0);
      await etcd.members[0].kill('SIGSTOP');
      const resumed = sleep(TIME_LIMITS.takeoverMs + 1000).then(() => etcd.members[0].kill('SIGCONT'));
      await hv1.report('hv1', { bindings, confirmed: await holds() });
      await resumed;
    };
    await Promise.all([assert.rejects(hv2.declareVm('hv2', 'vm1', start), { code: 'host_mismatch' }), answerLate()]);
    assert.equal((await b.vms.get('vm1')).host, 'hv1');
  });

  it('keeps its VM if the deciding node sees its answer only by catching up', async (t) => {
    const store = new MemoryStore();
    const { app, admin, register } = await startSite(t, { store });
    const [hv1, hv2] = [await register(1), await register(2)];
    await hv1.declare(1);
    await admin.fencedGroups.set('ha', GROUP);
    const beforeQuestion = app.feed.position;
    const barrier = t.mock.method(store, 'barrier', async () => {
      if (app.feed.position === beforeQuestion) return;
      barrier.mock.restore();
      await hv1.confirm(1);
    });
    await assert.rejects(hv2.declare(1), { code: 'host_mismatch' });
    assert.equal((await admin.vms.get('vm1')).host, 'hv1');
  });
});
