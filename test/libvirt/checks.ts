import assert from 'node:assert/strict';
import type { Hypervisor } from '../support/programs/hypervisor.ts';

export const mac = (number: number) => `52:54:00:00:00:${String(number).padStart(2, '0')}`;

export const CAP_KILL = 1n << 5n;
export const CAP_NET_ADMIN = 1n << 12n;

/** A field of /proc/PID/status for the main process of a service. */
export function processStatus(host: Hypervisor, service: string, field: string): Promise<string> {
  return host.run(`sed -n 's/^${field}:\\s*//p' /proc/$(cat ${service}.service.pid)/status`);
}

export async function capabilitiesOf(host: Hypervisor, service: string): Promise<bigint> {
  return BigInt(`0x${await processStatus(host, service, 'CapEff')}`);
}

/** Every file that setup may change, with its checksum, and libvirt's networks. */
export function stateOf(host: Hypervisor): Promise<string> {
  return host.run(`find /etc/ippool /etc/libvirt/hooks /etc/systemd/system /var/lib/ippool-* ! -type d -exec cksum {} + 2>/dev/null | sort
    virsh net-list --all; for name in $(virsh net-list --all --name); do virsh net-dumpxml --inactive $name; done`);
}

export async function assertRefused(host: Hypervisor, flags: string, code: number, message: RegExp): Promise<void> {
  const before = await stateOf(host);
  const result = await host.machine.run(`ippool setup libvirt ${flags}`);
  assert.match(result.stderr, message);
  assert.deepEqual([result.code, result.stdout], [code, ''], flags);
  assert.equal(await stateOf(host), before);
}

/** What doctor finds wrong with the hypervisor. It also judges the clock and the disk, which these tests do not control. */
export async function brokenLinks(host: Hypervisor, hypervisor = 'libvirt'): Promise<string[]> {
  const { findings } = JSON.parse((await host.machine.run('ippool doctor --json')).stdout);
  const first = findings.findIndex(({ about }) => about === hypervisor);
  assert.notEqual(first, -1);
  const chain = findings.slice(first);
  return chain
    .filter(({ level }) => level === 'problem' || level === 'warning')
    .map(({ about, what }) => `${about}: ${what}`);
}
