import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { served } from './served.ts';

const service = served('10.50.0.0/24');
const run = (line: string) => service.run(...line.split(' '));
const output = (line: string) => service.output(...line.split(' '));

async function refusal(line: string): Promise<string> {
  const { code, stderr } = await run(line);
  assert.notEqual(code, 0, line);
  return stderr;
}

describe('ippool vm set --replace', () => {
  it('"vm set --ip --replace" changes a VM\'s address without --nic, and prints the command that releases the old address', async () => {
    await output('allocate --network default --vm vm-1 --hostname shop --mac 52:54:00:00:00:01');
    const shown = await output('vm set vm-1 --ip 10.50.0.50 --replace');
    assert.match(
      shown,
      /Hostname: +shop\n +NIC: +10\.50\.0\.50\/24, MAC 52:54:00:00:00:01\n +Replaced: +10\.50\.0\.2,/,
    );
    await output(/run: ippool (.*)/.exec(shown)[1]);
    await output('vm set vm-1 --nic eth0,network=default,ip=10.50.0.51 --replace');
    assert.match(await output('vm set vm-1 --nic eth0 --ip 10.50.0.52 --replace'), /Replaced: +10\.50\.0\.51,/);
  });

  it('without a terminal, "vm set --replace" with a name releases only the address that it replaces', async () => {
    await output('network add 10.51.0.0/24 --name storage');
    await output('vm set vm-db --hostname db --nic eth0,network=default --nic eth1,network=storage,ip=10.51.0.9');
    const refused = await refusal('vm set db --network default --ip 10.50.0.77 --replace --only');
    assert.match(refused, /would release 10\.51\.0\.9/);
    assert.match(await refusal('vm set db --nic eth1-'), /would release 10\.51\.0\.9/);
    assert.doesNotMatch(await output('vm show db'), /10\.50\.0\.77/);
    const preview = await run('vm set db --network default --ip 10.50.0.77 --replace --only --dry-run');
    assert.match(preview.stdout, /Released: +10\.51/);
    assert.match(await output('vm set db --ip 10.50.0.76 --replace'), /10\.51\.0\.9/);
    assert.match((await run(/run: ippool (.*)/.exec(refused)[1])).stdout, /Released: +10\.51\.0\.9/);
    assert.match(await output('vm set db --network default --ip 10.50.0.78 --replace'), /Replaced: +10\.50\.0\.77/);
  });

  it('"vm set --replace", which changes a VM\'s address, refuses an unknown VM and an incomplete set of flags', async () => {
    await output('vm set vm-2 -n default --hostname blog');
    for (const nics of ['', ' -n default']) {
      assert.match(await refusal(`vm set blgo --ip 10.50.0.60 --replace${nics}`), /blgo not found/);
    }
    assert.match(await refusal('vm set vm-2 --ip 10.50.0.60 --replace --host hv1'), /--host needs a NIC/);
    assert.match(await refusal('vm set vm-2 --ip 10.50.0.60'), /--replace/);
    assert.match(await refusal('vm set vm-2 --replace'), /the new address/);
  });
});

describe('ippool vm set without NICs', () => {
  it('"vm set" fails for an unknown VM if no NIC is given, with exit code 2 for --hostname and 1 for --aliases', async () => {
    const { code, stderr } = await service.run('vm', 'set', 'unknown', '--hostname', 'www');
    assert.equal(code, 2);
    assert.match(stderr, /unknown.*To create the VM, list its NICs/);
    assert.equal((await service.run('vm', 'set', 'unknown', '--aliases', 'www')).code, 1);
  });
});

describe('ippool vm move', () => {
  it('vm move reassigns one VM, given by name, or all VMs of a host to another hypervisor', async () => {
    await output('vm set vm-3 -n default --hostname mail');
    await output('vm set vm-4 -n default --host hv1');
    assert.equal(await output('vm move mail --to hv1'), 'VM vm-3 (mail) moved to hv1\n');
    assert.match(await refusal('vm move --to hv2'), /--from/);
    assert.match(await refusal('vm move --from hv1 --to hv2'), /vm-3 may be running.*vm-4 may be running/s);
    assert.match(await output('vm move --from hv1 --to hv2 --force'), /vm-3.*\nVM vm-4 moved from hv1 to hv2\n$/);
    assert.equal(await output('vm move --from hv1 --to hv2'), 'Host hv1 has no VMs.\n');
  });
});

describe('ippool vm restore', () => {
  it('"vm restore NAME" finds a deleted VM by its ID or else by its host name, and fails if several VMs have that host name', async () => {
    await output('vm set vm-5 -n default --hostname wiki');
    await output('vm delete vm-5');
    assert.match(await output('vm restore wiki'), /^VM vm-5 restored:/);
    assert.match(await output('vm restore wiki'), /^VM vm-5 was already restored:/);
    await output('vm set vm-6 -n default --hostname wiki');
    await output('vm delete vm-6');
    assert.match(await refusal('vm restore wiki'), /several VMs \(vm-5, vm-6\)/);
    await service.run('vm', 'set', 'wiki', '-n', 'default');
    await service.run('vm', 'delete', 'wiki');
    assert.match((await service.run('vm', 'restore', 'wiki')).stdout, /^VM wiki restored:/);
  });
});
