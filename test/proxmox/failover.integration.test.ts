// Two replayed Proxmox nodes with real dnsmasq, and with this release and the previous one. Each test continues from the one before.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Hypervisor, missingHypervisor, PACKAGE } from '../support/programs/hypervisor.ts';
import { previousRelease } from '../support/programs/releases.ts';
import { missingProgram } from '../support/programs/tools.ts';
import { create, macOf, makeNode, reconciled } from './node.ts';

const SERVER = 'http://10.1.0.11:8080';
const IPPOOL = `IPPOOL_SERVER=${SERVER} ippool`;
const IP = '10.1.0.100';
const UUID = 'abcdef00-0000-4000-8000-000000000001';

describe('failover in a Proxmox cluster', { skip: missingHypervisor() || missingProgram(previousRelease) }, () => {
  let pve1: Hypervisor;
  let pve2: Hypervisor;
  const serve = async (release: string, data = 'data') => {
    const command = `/usr/local/lib/node ${release}/dist/main.js serve --host 10.1.0.11 --insecure-no-auth --data ${data}`;
    await pve1.machine.start(`sh -c 'echo $$ > service.pid; exec ${command}'`, 'service.log');
    await pve2.machine.until(`curl --silent --fail ${SERVER}/readyz`);
  };
  const stopService = async () => {
    await pve1.run('kill $(cat service.pid)');
    await pve1.machine.until('! kill -0 $(cat service.pid)');
  };
  const settledOn = (host: string) =>
    pve1.machine.until(
      `curl -sS ${SERVER}/api/v1/vms/${UUID} | jq -e '.host == "${host}" and [.nics[].addresses[].ip] == ["${IP}"]'`,
    );
  /** Waits until the only shared file is an offer of this node. */
  const offeredBy = (node: string) =>
    pve1.machine.until(
      `test "$(find /etc/pve/nodes/ -path '*/ippool/*')" = /etc/pve/nodes/${node}/ippool/${UUID}.offer`,
    );

  before(async () => {
    pve1 = await makeNode('pve1');
    pve2 = await makeNode('pve2', pve1);
    await Hypervisor.connect([pve1, pve2], ['10.1.0.11/24', '10.1.0.12/24'], 'vmbr0');
    await serve(previousRelease());
    for (const node of [pve1, pve2]) {
      await node.run(`${IPPOOL} setup proxmox --bridge vmbr0 --range ${IP}-10.1.0.109 --gateway 10.1.0.1`);
    }
    await pve1.run(`${IPPOOL} backup before.gz`);
  });
  after(() => Promise.all([pve1.stop(), pve2.stop()]));

  it("Proxmox agents save VM addresses in /etc/pve for failover, both with the previous release's server and after its upgrade", async () => {
    await pve2.run(`${create(100)} --smbios1 uuid=${UUID}; qm start 100; qm stop 100; qm migrate 100 pve1`);
    await pve1.run('qm start 100');
    assert.equal(await reconciled(pve1), null);
    await offeredBy('pve1');
    await stopService();
    await serve(PACKAGE);
    await offeredBy('pve1');
    // If pve2 has reconnected first, it takes pve1 for inactive, and its next pass removes the offer. pve1 then writes it again.
    await reconciled(pve2);
    await offeredBy('pve1');
    assert.ok(Number(await pve1.run('cat /etc/pve/nodes/pve1/ippool/* | wc -c')) < 1200);
  });

  it('a Proxmox VM fails over to another node with its address, even if the node that died also ran the ippool server', async () => {
    await stopService();
    await pve1.run('systemctl stop ippool-agent; qm migrate 100 pve2; ip link set eth0 down');
    assert.match(await pve2.run('qm start 100'), /VM 100 has 10\.1\.0\.100/);
    assert.equal(await pve2.lease('vmbr0', macOf(100)), IP);
  });

  it('a Proxmox VM keeps its address after a failover, even if ippool is restored from a backup that predates the VM', async () => {
    await pve1.run('ip link set eth0 up; ippool restore before.gz --db restored');
    await serve(PACKAGE, 'restored');
    await pve1.run('systemctl start ippool-agent');
    await pve1.machine.until(`curl -sS ${SERVER}/api/v1/hosts | jq -e 'all(.in_step and .held_addresses == 0)'`);
    await settledOn('pve2');
    await offeredBy('pve2');
  });

  it("migrating a Proxmox VM to and from a node with the previous release's agent leaves no outdated failover data in /etc/pve", async () => {
    await pve1.install(previousRelease());
    await pve1.run('systemctl restart ippool-agent');
    await pve2.run('qm stop 100; qm migrate 100 pve1');
    await pve1.run('qm start 100');
    await settledOn('pve1');
    await offeredBy('pve1');
    await pve1.run('qm stop 100; qm migrate 100 pve2');
    await pve2.run('qm start 100');
    await settledOn('pve2');
    await offeredBy('pve2');
  });

  it("setup proxmox --undo removes the failover data that the node's agent has saved in /etc/pve", async () => {
    await pve2.run(`qm stop 100; ${IPPOOL} setup proxmox --undo; test ! -e /etc/pve/nodes/pve2/ippool`);
  });
});
