import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Programs } from '../../../src/cli/setup/programs.ts';
import { refuseSwitchPort, switchVlanOf } from '../../../src/cli/setup/switch-port.ts';
import { cached } from '../../support/programs/cache.ts';
import { libraries } from '../../support/programs/libraries.ts';

// The database and ovs-vsctl are real. No switch runs, so the test needs no kernel module and creates no interface.
describe('setup with an interface of Open vSwitch', () => {
  const root = cached('openvswitch');
  const dir = mkdtempSync(join(tmpdir(), 'ovs-'));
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
  const onProxmox = (name: string) => switchVlanOf(programs, links, name);
  before(async () => {
    const additions = Object.entries(ports).map(([name, tag]) => `add-port vmbr0 ${name} ${tag}`);
    for (const command of ['add-br vmbr0', 'add-br fake50 vmbr0 50', ...additions]) {
      await programs.run('ovs-vsctl', '--retry', '--no-wait', ...command.split(' '));
    }
  });
  after(async () => {
    server.kill();
    await once(server, 'exit');
    rmSync(dir, { recursive: true });
  });

  it('"ippool setup" on Proxmox accepts an Open vSwitch bridge or VLAN port, and reads the VLAN from the port\'s tag, not from its name', async () => {
    for (const name of ['vmbr0', 'fake50']) assert.equal(await onProxmox(name), undefined);
    for (const [name, tag] of Object.entries({ vlan20: 20, vmbr0v30: 30, vmbr0v40: 41 })) {
      assert.deepEqual(await onProxmox(name), { bridge: 'vmbr0', tag });
    }
  });

  it('"ippool setup" refuses an unsupported Open vSwitch port, such as an untagged one on Proxmox, and says what to configure instead', async () => {
    await assert.rejects(onProxmox('mgmt'), /Give vmbr0 an address/);
    await assert.rejects(refuseSwitchPort(programs, links, 'vmbr0v30'), /ovs-vsctl add-br NAME vmbr0 30/);
  });
});
