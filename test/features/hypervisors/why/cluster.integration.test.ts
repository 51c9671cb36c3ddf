import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Client } from '../../../../src/client/client.ts';
import { Hypervisor, withoutProcess } from '../agent/site.ts';
import { missingEtcd } from '../../../support/programs/etcd-binary.ts';
import { startEtcd } from '../../../support/programs/etcd.ts';
import { type Server, startServer } from '../../../support/server.ts';
import { eventually } from '../../../support/until.ts';

describe('the chain of a VM in a cluster', { skip: missingEtcd() }, () => {
  it('"ippool why" works on a cluster node that no agent talks to', async (t) => {
    const etcd = await startEtcd({ members: 1 });
    const nodes: Server[] = [];
    t.after(async () => {
      await Promise.all(nodes.map((node) => node.kill('SIGKILL')));
      await etcd.stop();
    });
    for (const id of ['a', 'b']) {
      nodes.push(await startServer({ args: ['--etcd', etcd.endpoints[0], '--node-id', id] }));
    }
    const { networks, vms } = new Client({ server: nodes[1].url });
    await networks.add({ name: 'lan', cidr: '10.9.0.0/24', unique_mac: true });
    const start = (name: string) => new Hypervisor(t, name, nodes[0].url, { dnsmasqOf: withoutProcess }).start();
    const hv1 = await start('hv1');
    const hv2 = await start('hv2');
    await hv1.boot(1);
    await assert.rejects(hv2.boot(1), { code: 'host_mismatch' });
    await eventually(async () => {
      const { links, refused_start } = await vms.why('vm1');
      assert.deepEqual([links.find(({ link }) => link === 'start')?.status, refused_start?.host], ['ok', 'hv2']);
    });
    await hv1.agent.vms.stopped('vm1');
    await eventually(async () => assert.equal((await vms.why('vm1')).broken, 'start'));
  });
});
