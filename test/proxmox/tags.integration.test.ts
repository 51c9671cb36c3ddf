// `setup proxmox --tags` on two replayed nodes, with real agents, dnsmasq, and a router. Each test continues from the one before.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Hypervisor, missingHypervisor } from '../support/programs/hypervisor.ts';
import { Lan } from '../support/programs/lan.ts';
import { previousRelease } from '../support/programs/releases.ts';
import { missingProgram } from '../support/programs/tools.ts';
import { assertFails, create, macOf, makeNode, reconciled } from './node.ts';

const SERVER = 'http://10.1.0.11:8080';
const SETUP = `IPPOOL_SERVER=${SERVER} ippool setup proxmox`;
const BRIDGE = '--all-guests --bridge vmbr0 --range 10.1.0.100-10.1.0.199 --gateway 10.1.0.1 --keep-dhcp';
const FIXTURE = '/usr/local/lib/node_modules/ippool/test/proxmox/fixture-v1';
const FIXTURE_UUID = 'abcdef00-0000-4000-8000-000000000400';
const skip = missingHypervisor() || missingProgram(previousRelease);

describe('the address tags of a Proxmox cluster', { skip }, () => {
  let pve1: Hypervisor;
  let pve2: Hypervisor;
  let lastProbe = 699;

  before(async () => {
    pve1 = await makeNode('pve1');
    pve2 = await makeNode('pve2', pve1);
    await Hypervisor.connect([pve1, pve2], ['10.1.0.11/24', '10.1.0.12/24'], 'vmbr0');
    await Lan.attach(pve1, { prefix: '10.1.0', bridge: 'vmbr0' });
    await pve1.machine.start('ippool serve --host 10.1.0.11 --insecure-no-auth', 'service.log');
    await pve2.machine.until(`curl --silent --fail ${SERVER}/readyz`);
    await pve1.run(`${SETUP} ${BRIDGE}`);
  });
  after(() => Promise.all([pve1.stop(), pve2.stop()]));

  const readTags = (vmid: number) => `sed -n 's/^tags: //p' /etc/pve/nodes/*/*/${vmid}.conf`;
  const tagsOf = async (vmid: number) => (await pve1.run(readTags(vmid))).trim();
  const tagsBecome = (vmid: number, tags: string) => pve1.machine.until(`[ "$(${readTags(vmid)})" = '${tags}' ]`);
  const setAddress = (node: Hypervisor, vmid: number, ip: string) => node.run(`qm set ${vmid} --ipconfig0 ip=${ip}/24`);
  /** Installs a script that runs whenever ippool calls `qm set`. */
  const beforeSet = (lines: string) =>
    pve1.run(`printf '#!/bin/sh\\n%s\\n' '${lines}' > /usr/sbin/before-set; chmod +x /usr/sbin/before-set`);

  /** Resolves when a node has looked at the tags of all its VMs, which it does in the order of their VMIDs. */
  async function looked(node: Hypervisor): Promise<void> {
    await reconciled(node);
    const vmid = ++lastProbe;
    await node.run(`qm create ${vmid} --tags ippool-10.9.9.9`);
    await tagsBecome(vmid, '');
    await node.run(`qm destroy ${vmid}`);
  }

  it('only with --tags does each VM get a tag for its address, beside all its other tags', async () => {
    await pve1.run(`${create(100)} --tags 'db;ippool-10.1;ippool-10.1.0.7.old'; qm start 100; qm stop 100
      pct create 200 --net0 name=eth0,bridge=vmbr0,hwaddr=${macOf(200)},ip=10.1.0.20/24
      ${create(300)} --tags ippool-ignore`);
    await reconciled(pve1);
    assert.equal(await tagsOf(100), 'db;ippool-10.1;ippool-10.1.0.7.old');
    assert.match(await pve1.run(`${SETUP} --tags`), /ignore_changes/);
    await tagsBecome(100, 'db;ippool-10.1;ippool-10.1.0.7.old;ippool-10.1.0.100');
    await looked(pve1);
    assert.deepEqual([await tagsOf(200), await tagsOf(300)], ['', 'ippool-ignore']);
  });

  it('a clone gets its own tag in place of the inherited one, and a template loses its tag', async () => {
    await pve1.run("qm set 100 --tags 'db;ippool-10.1.0.100'; qm clone 100 101");
    await tagsBecome(101, 'db;ippool-10.1.0.101');
    await pve1.run('qm template 101');
    await tagsBecome(101, 'db');
  });

  it('a tag that a user adds while ippool writes its own is kept, because the digest is stale', async () => {
    await beforeSet('rm $0; qm set 100 --tags "db;new;ippool-10.1.0.100"');
    await setAddress(pve1, 100, '10.1.0.150');
    await tagsBecome(100, 'db;new;ippool-10.1.0.150');
  });

  it('a locked VM gets its tag when the lock ends', async () => {
    await beforeSet('echo $1 >> /run/ippool-agent/calls');
    await pve1.run('qm set 100 --lock backup --tags "db;ippool-10.1.0.9;ippool-10.1.0.150"');
    await looked(pve1);
    assert.doesNotMatch(await pve1.run('cat /run/ippool-agent/calls; qm set 100 --delete lock'), /100/);
    await tagsBecome(100, 'db;ippool-10.1.0.150');
  });

  it('a VM starts while qm hangs or fails, and gets its tag later', async () => {
    await beforeSet('touch /run/ippool-agent/hangs; while [ -e $0 ]; do sleep 0.2; done; exit 1');
    await setAddress(pve1, 100, '10.1.0.151');
    await pve1.machine.until('test -e /run/ippool-agent/hangs');
    assert.match(await pve1.run('qm start 100; qm stop 100; rm /usr/sbin/before-set'), /has 10\.1\.0\.151/);
    await tagsBecome(100, 'db;ippool-10.1.0.151');
  });

  it('a node that joins writes tags too, and a migration keeps them', async () => {
    assert.match(await pve2.run(`${SETUP} ${BRIDGE}`), /this node uses --tags/);
    await pve1.run('qm migrate 100 pve2');
    await looked(pve2);
    assert.equal(await tagsOf(100), 'db;ippool-10.1.0.151');
  });

  it('a tag that a tool has removed is written again', async () => {
    await pve2.run('qm set 100 --tags db');
    await tagsBecome(100, 'db;ippool-10.1.0.151');
    await pve2.run('qm migrate 100 pve1');
    await setAddress(pve1, 100, '10.1.0.152');
    await tagsBecome(100, 'db;ippool-10.1.0.152');
  });

  it('an agent of the previous release updates the tag of a VM that arrives from a current node', async () => {
    await pve2.install(previousRelease());
    await pve2.run('systemctl restart ippool-agent');
    await pve1.run('qm migrate 100 pve2');
    await setAddress(pve2, 100, '10.1.0.153');
    assert.match(await pve2.run('qm start 100; qm stop 100'), /has 10\.1\.0\.153/);
    await tagsBecome(100, 'db;ippool-10.1.0.153');
    await pve2.run('qm migrate 100 pve1');
    await pve2.install();
  });

  it('the shared files of version 1 turn the tags on, and the list of given tags is ignored', async () => {
    await pve1.run(`${SETUP} --no-tags; ${create(400)} --smbios1 uuid=${FIXTURE_UUID} --ipconfig0 ip=10.1.0.10/24`);
    await pve1.machine.until(`curl -fsS ${SERVER}/api/v1/vms/${FIXTURE_UUID}`);
    await reconciled(pve1);
    await pve1.run(`cp ${FIXTURE}/400.tagged ${FIXTURE}/tags.setting /etc/pve/nodes/pve1/ippool`);
    await looked(pve1);
    assert.deepEqual([await tagsOf(100), await tagsOf(400)], ['db;ippool-10.1.0.153', 'ippool-10.1.0.10']);
    await pve1.run('qm destroy 400');
  });

  it('--no-tags and --undo remove only the address tags, and --tags brings them back', async () => {
    await pve1.run('qm set 100 --lock backup');
    await assertFails(pve1, `${SETUP} --no-tags`, /VM is locked \(backup\)\. Fix this and repeat/);
    await pve1.run(`qm set 100 --delete lock; ${SETUP} --no-tags`);
    assert.equal(await tagsOf(100), 'db');
    await pve1.run(`${SETUP} --tags`);
    await tagsBecome(100, 'db;ippool-10.1.0.153');
    await pve1.run(`${SETUP} --undo`);
    assert.deepEqual([await tagsOf(100), await tagsOf(300)], ['db', 'ippool-ignore']);
    await pve1.run('test ! -e /etc/pve/nodes/pve1/ippool');
  });
});
