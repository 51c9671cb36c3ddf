// A site with bystanders, on which a test follows the advice of a message.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import type { HostVmRequest } from '../../../src/api/schemas/hosts.ts';
import { Cluster } from '../../../src/features/cluster/members/cluster.ts';
import type { Member } from '../../../src/features/cluster/membership.ts';
import { Hypervisor, withoutProcess } from '../../features/hypervisors/agent/site.ts';
import { machineOf, macOf, startSite } from '../../features/hypervisors/hosts/site.ts';
import { FakeMembership, UNPROBED } from '../../support/fake-membership.ts';
import { nodeFolder } from '../../support/invitations.ts';
import { ippool } from '../in-process.ts';

export type BusySite = Awaited<ReturnType<typeof startBusySite>>;

/**
 * Starts a site with the networks `office` (10.1.0.100 to .199) and `storage` (from 10.2.0.2), which the agents of hv1 to hv3 serve.
 * The bystanders are the VM `db` on hv3, the VM `mail` on a host without an agent, and the network `twin` in the other VRF.
 * With `members`, the service is the node n1 of that cluster.
 */
export async function startBusySite(t: TestContext, vrf: string, otherVrf: string, members?: readonly Member[]) {
  const membership = new FakeMembership(members ?? []);
  const folder = members && (await nodeFolder(t));
  const cluster = new Cluster({ membership, node: 'n1', name: '1', ownsMembers: true, ...UNPROBED });
  const site = await startSite(t, { keepDeletedMs: 60_000, ...(folder && { cluster, keyFiles: folder.keyFiles }) });
  const { admin, url } = site;
  const cwd = mkdtempSync(join(tmpdir(), 'ippool-remedies-'));
  t.after(() => rmSync(cwd, { recursive: true }));
  const { secret } = await admin.tokens.create({ name: 'user', role: 'admin' });
  const shape = { cidr: '10.1.0.0/24', gateway: '10.1.0.1', strategy: 'lowest', unique_mac: true } as const;
  const twin = await admin.networks.add({ ...shape, name: 'twin', vrf: otherVrf });
  const { id: office } = await admin.networks.add({ ...shape, name: 'office', vrf, ranges: ['10.1.0.100-10.1.0.199'] });
  const { id: storage } = await admin.networks.add({
    ...shape,
    name: 'storage',
    vrf,
    cidr: '10.2.0.0/24',
    gateway: '10.2.0.1',
  });
  const networks = [office, storage];
  const register = async (number: number) => {
    const agent = await site.agentOf(`hv${number}`, { identity: machineOf(number) });
    const report = (more = {}) =>
      agent.report({ bindings: networks.map((id) => ({ vrf, networks: [id] })), reports_guests: true, ...more });
    await report();
    const nics = networks.map((id, index) => ({ mac: macOf(index + 1), vrf, networks: [id] }));
    /** Starts a guest with a NIC in each network. */
    const boot = (id = 'vm1', more: Partial<HostVmRequest> = {}) =>
      agent.client.hosts.declareVm(`hv${number}`, id, { reason: 'start', hostname: 'web1', nics, ...more });
    return { ...agent, report, boot };
  };
  const hv1 = await register(1);
  const hv2 = await register(2);
  const hv3 = await register(3);
  await admin.allocations.create({ network: office, vm_id: 'db', ip: '10.1.0.198', mac: macOf(8), host: 'hv3' });
  await admin.allocations.create({ network: office, vm_id: 'mail', ip: '10.1.0.199', host: 'scripted' });

  let hv4Token: string | undefined;
  const attempt = (line: string) =>
    ippool(line.replaceAll("'", '').split(' '), { cwd, env: { IPPOOL_SERVER: url, IPPOOL_TOKEN: secret } });
  return {
    ...site,
    vrf,
    office,
    hv1,
    hv2,
    hv3,
    attempt,
    invite: (name: string) => admin.cluster.invite(folder!.seal(name).request),
    /** Runs a command that must succeed, and returns all its output. */
    run: async (line: string) => {
      const { code, stdout, stderr } = await attempt(line);
      assert.equal(code, 0, `${line}: ${stderr}`);
      return stdout + stderr;
    },
    /** Returns a function that runs a command, and returns all its output. */
    printedBy: (line: string) => () => attempt(line).then(({ stdout, stderr }) => stdout + stderr),
    write: (name: string, text: string) => writeFileSync(join(cwd, name), text),
    /** Starts a real agent for the network `office`, on the host hv4. It gets the disk of the `former` machine. */
    startAgent: async (options = {}, former?: Hypervisor) => {
      const hv4 = new Hypervisor(t, 'hv4', url, {
        token: (hv4Token ??= await site.tokenOf('hv4')),
        networks: [office],
        dnsmasqOf: withoutProcess,
        ...options,
      });
      Object.assign(hv4.settings.bindings[0]!, { vrf });
      if (former) hv4.copyState(former.settings.state_dir);
      return hv4.start();
    },
    /** Gives `twin` the same VM IDs and addresses as `office`, on another host. */
    mirror: async () => {
      for await (const { vm_id, ip, nic } of admin.allocations.list({ network: office })) {
        await admin.allocations.create({ network: twin.id, ip, ...(vm_id && { vm_id, nic, host: 'far' }) });
      }
    },
    /** Describes each network, reservation, allocation, host, token, and node. The keys of the other VRF begin with "twin". */
    state: async () => {
      const state = new Map<string, string>();
      for (const { id, name, vrf: own } of await admin.networks.tree()) state.set(name ?? id, own);
      for (const id of [...networks, twin.id]) {
        const prefix = id === twin.id ? 'twin ' : '';
        for (const { range, reason } of await admin.networks.reservations(id)) state.set(prefix + range, reason);
        for await (const { ip, vm_id, nic, mac, host, hostname, expires_at } of admin.allocations.list({
          network: id,
        })) {
          state.set(prefix + ip, [state.get(prefix + ip), vm_id, nic, mac, host, hostname, expires_at].join());
        }
      }
      for (const { name, status } of await admin.hosts.list()) state.set(name, String(status === 'dead'));
      for (const { name } of await admin.tokens.list()) state.set(`token ${name}`, '');
      for (const { node } of membership.members) state.set(`node ${node}`, '');
      return state;
    },
  };
}
