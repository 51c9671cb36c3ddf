import assert from 'node:assert/strict';
import { type Hypervisor, missingHypervisor, PACKAGE } from '../support/programs/hypervisor.ts';
import { previousRelease } from '../support/programs/releases.ts';
import { missingProgram } from '../support/programs/tools.ts';
import { compared, domainOf, macOf, refusal, type Site, uuidOf } from './site.ts';

type Release = 'previous' | 'new';

/** For `skip`: why the tests of an upgrade cannot run, or false. */
export function missingUpgrade(): string | false {
  return missingHypervisor() || missingProgram(previousRelease);
}

/** The built checkout of a release, as a host sees it. */
export function folderOf(release: Release): string {
  return release === 'new' ? PACKAGE : previousRelease();
}

/** Gives a host another agent and hook. The agent uses the port filter. */
export async function switchTo(host: Hypervisor, { agent, hook }: { agent: Release; hook: Release }): Promise<void> {
  await host.install();
  await host.run('ippool setup libvirt --filter report');
  if (agent !== 'new') {
    await host.install(folderOf(agent));
    await host.run('systemctl restart ippool-agent');
  }
  await installHooks(host, hook);
}

/** Gives a host the hooks of a release. */
export async function installHooks(host: Hypervisor, release: Release): Promise<void> {
  const hook = `${folderOf(release)}/config/libvirt/hook.sh`;
  await host.run(`for driver in qemu network; do install ${hook} /etc/libvirt/hooks/$driver.d/ippool; done`);
}

/** Whether the service refuses to give an address to another VM. */
export async function isHeld(site: Site, ip: string): Promise<boolean> {
  const { code } = await site.api('POST', 'allocations', { network: '10.50.0.0/24', vm_id: 'other', ip });
  if (code === undefined) await site.api('DELETE', 'vms/other');
  else assert.equal(code, 'address_reserved');
  return code !== undefined;
}

/** Deletes `vmN` in ippool while it runs on hv1, and waits until the agent has dealt with that. */
export async function deleteRunning(site: Site, number: number): Promise<void> {
  await site.api('DELETE', `vms/${uuidOf(number)}`);
  await site.hv1.machine.until(`! grep -rw vm${number} /var/lib/ippool-dnsmasq/bridge-br0/hosts`);
  await compared(site.hv1, `vm${number}`);
}

/** Starts, resumes, migrates, and releases the new domain `vmN`, and checks that its address is protected all the while. */
export async function assertLifeCycle(site: Site, number: number): Promise<void> {
  const { hv1, hv2 } = site;
  const name = `vm${number}`;
  await hv1.define(domainOf(number));
  await hv1.run(`virsh start --paused ${name}`);
  const [ip = 'no address'] = await site.addressesOf(number);
  assert.equal(await hv1.lease('br0', macOf(number)), ip);
  await hv1.run(`virsh managedsave ${name}; virsh start --paused ${name}`);

  for (const [source, target, from, to] of [
    [hv1, hv2, 'hv1', 'hv2'],
    [hv2, hv1, 'hv2', 'hv1'],
  ] as const) {
    await target.define(domainOf(number));
    const refused = await refusal(target, `virsh start ${name}`);
    assert.ok(refused.includes(`ippool: The addresses of this VM belong to host ${from}`), refused);
    await source.run(`virsh migrate --live --persistent --undefinesource ${name} qemu+tcp://${to}/system`);
    await site.settledOn(number, to);
    await source.machine.until(`! grep -r ${macOf(number)} /var/lib/ippool-dnsmasq/bridge-br0/dhcp`);
    assert.equal(await target.lease('br0', macOf(number)), ip);
  }

  await deleteRunning(site, number);
  assert.ok(await isHeld(site, ip));
  await hv1.run(`virsh destroy ${name}`);
  await site.released(number);
  assert.ok(!(await isHeld(site, ip)));

  await hv1.run(`virsh start --paused ${name}`);
  assert.equal((await site.addressesOf(number)).length, 1);
  await hv1.run(`virsh 'destroy ${name}; undefine ${name}'`);
  await site.released(number);
}
