import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { boundNics } from '../../../src/agent/proxmox/config.ts';
import { Programs } from '../../../src/cli/setup/programs.ts';
import { vlanBridgeOf, withVlan } from '../../../src/cli/setup/proxmox/links.ts';
import { refuseSwitchPort } from '../../../src/cli/setup/switch-port.ts';
import { cached } from '../../support/programs/cache.ts';
import { libraries } from '../../support/programs/libraries.ts';

// The database and ovs-vsctl are real. No switch runs, so the test needs no kernel module and creates no interface.
describe('setup with an interface of Open vSwitch', () => {
  const [root, dir] = [cached('openvswitch'), mkdtempSync(join(tmpdir(), 'ovs-'))];
  const env = { PATH: `${root}/usr/bin:${root}/usr/sbin`, OVS_RUNDIR: dir, ...libraries(root) };
  // Setup passes only PATH to a program.
  const variables = Object.entries(env).map(([name, value]) => `${name}='${value}'`);
  writeFileSync(`${dir}/ovs-vsctl`, `#!/bin/sh\nexport ${variables.join(' ')}\nexec ovs-vsctl "$@"\n`, { mode: 0o755 });
  const programs = new Programs({ PATH: dir });
  execFileSync('ovsdb-tool', ['create', `${dir}/db`, `${root}/usr/share/openvswitch/vswitch.ovsschema`], { env });
  const server = spawn('ovsdb-server', [`${dir}/db`, `--remote=punix:${dir}/db.sock`], { env, stdio: 'ignore' });
  const ports = { vlan20: 'tag=20', vmbr0v30: 'tag=30', vmbr0v40: 'tag=41', mgmt: 'tag=[]' };
  const links = ['vmbr0', 'fake50', ...Object.keys(ports)].map((name) => ({
    name,
    isBridge: true,
    isOpenVswitch: true,
  }));
  const onProxmox = (name: string) => refuseSwitchPort(programs, links, name, vlanBridgeOf);
  before(async () => {
    const additions = Object.entries(ports).map(([name, tag]) => `add-port vmbr0 ${name} ${tag}`);
    for (const command of ['add-br vmbr0', 'add-br fake50 vmbr0 50', ...additions])
      await programs.run('ovs-vsctl', '--retry', '--no-wait', ...command.split(' '));
  });
  after(async () => {
    server.kill();
    await once(server, 'exit');
    rmSync(dir, { recursive: true });
  });

  it('accepts bridges, and a port that the agent matches with its tag', async () => {
    for (const name of ['vmbr0', 'fake50', 'vmbr0v30']) await onProxmox(name);
    assert.deepEqual(withVlan(links, 'vmbr0v30'), links);
    assert.equal(
      boundNics({ net0: 'virtio=BC:24:11:00:00:01,bridge=vmbr0,tag=30' }, [{ bridge: 'vmbr0v30' }]).length,
      1,
    );
  });

  it('refuses any other port, with the remedy', async () => {
    await assert.rejects(onProxmox('vlan20'), /Rename the port to vmbr0v20/);
    await assert.rejects(onProxmox('vmbr0v40'), /Rename the port to vmbr0v41/);
    await assert.rejects(onProxmox('mgmt'), /Give vmbr0 an address/);
    await assert.rejects(refuseSwitchPort(programs, links, 'vmbr0v30'), /ovs-vsctl add-br NAME vmbr0 30/);
  });
});
