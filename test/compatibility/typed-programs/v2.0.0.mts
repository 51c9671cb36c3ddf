// A user's program for what release 2.0.0 has added. It is only compiled. Never edit it to make it compile: its users cannot.
import type { Client, VmAmendment } from 'ippool/client';

export async function endWait(client: Client): Promise<string[]> {
  const awaited = (await client.hosts.listAll()).filter(({ awaited }) => awaited).map(({ name }): string => name);
  for (const name of awaited) await client.hosts.resume(name);
  await client.hosts.resume();
  return awaited;
}

export async function evacuate(client: Client, from: string, host: string): Promise<string[]> {
  const refused: string[] = [];
  for await (const outcome of client.vms.moveEach({ from, host })) {
    if ('error' in outcome) refused.push(`${outcome.vm_id}: ${outcome.error.code}`);
  }
  return refused;
}

export async function addNic(client: Client, vmId: string): Promise<string> {
  const amendment: VmAmendment = { nic_changes: { set: [{ name: 'eth1', networks: ['lan'] }], remove: [] } };
  return (await client.vms.set(vmId, amendment)).vm_id;
}

export async function rotate(client: Client, name: string, secret: string): Promise<string> {
  return (await client.tokens.rotate(name, 3600, secret)).secret;
}
