// Runs the programs of the previous release with the current code, as during an upgrade that begins with the server.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { hostProblemsOf } from '../../src/api/values/host-problems.ts';
import { Client } from '../../src/client/client.ts';
import type * as Library from '../../src/library/open.ts';
import { runHook } from '../config-files/hook-run.ts';
import { Hypervisor } from '../features/hypervisors/agent/site.ts';
import { runCli } from '../support/cli.ts';
import { previousRelease } from '../support/programs/releases.ts';
import { missingProgram } from '../support/programs/tools.ts';
import { breaksOf } from './breaks.ts';
import { importExport, withServer } from './surface/checkout.ts';
import { extract } from './surface/extract.ts';
import { hookCallsOf } from './surface/hook.ts';

const CURRENT = fileURLToPath(new URL('../..', import.meta.url));

/** A user's program, written for the previous release. It must work unchanged with a client and with the library. */
async function provision(client: Library.Client, { ApiError }: Pick<typeof Library, 'ApiError'>): Promise<void> {
  const { networks, allocations, ip, vms } = client;
  await networks.add({ name: 'site', cidr: '10.7.0.0/16', kind: 'container' });
  const [web] = await networks.carve('site', { prefix_length: 24, name: 'web', gateway: 'first' });
  assert.equal(web?.cidr, '10.7.0.0/24');
  await networks.reserve('web', { range: '10.7.0.2-10.7.0.9', reason: 'routers' });

  assert.equal((await ip.allocate({ vm_id: 'vm-1' }, { network: 'web' })).ip, '10.7.0.10');
  const leased = await allocations.create({ network: 'web', vm_id: 'vm-2', ttl: 60 }, { idempotencyKey: 'key' });
  assert.equal((await allocations.renew(leased.id, { ttl: 3600 })).ip, '10.7.0.11');
  await allocations.update(leased.id, { tags: ['db'] });
  const tagged = [];
  for await (const { vm_id } of allocations.list({ tag: 'db' })) tagged.push(vm_id);
  assert.deepEqual(tagged, ['vm-2']);
  await assert.rejects(
    allocations.create({ network: 'web', vm_id: 'vm-3', ip: leased.ip }),
    (error) => error instanceof ApiError && error.code === 'address_taken',
  );
  await vms.delete('vm-2');
  assert.equal((await networks.stats('web')).allocated_ips, 1);

  for await (const { resource } of client.watch({ since: new Date(0).toISOString(), type: 'ip_released' })) {
    assert.equal(resource, leased.ip);
    break;
  }
}

describe('the previous release and the current code', { skip: missingProgram(previousRelease) }, () => {
  it("the previous release's CLI prints the same output with the current server", async () => {
    const { surface, warnings } = await extract(previousRelease(), CURRENT);
    assert.deepEqual(warnings.match(/^ippool .*/gm), null);
    for (const part of ['output', 'types'] as const) assert.deepEqual(breaksOf(part, surface[part]), []);
  });

  it("the previous release's hook script behaves the same with the current server", async () => {
    assert.deepEqual(breaksOf('hook-calls', await hookCallsOf(previousRelease(), CURRENT)), []);
  });

  it("the current hook and that of the previous release offer each other's responses", async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-hook-'));
    t.after(() => rmSync(folder, { recursive: true }));
    await withServer(CURRENT, ['--memory'], async ({ url }) => {
      const current = { folder, url, env: { IPPOOL_HYPERVISOR: 'hv1' } };
      const previous = { ...current, wrapper: previousRelease('config/vm-hook.sh') };
      assert.equal((await runHook(previous, ['start', 'web'])).code, 0);
      assert.match((await runHook(current, ['offer'])).stdout, /: 1$/m);

      assert.equal((await runHook(current, ['start', 'db'])).code, 0);
      assert.match((await runHook(previous, ['offer'])).stdout, /: 2$/m);
    });
  });

  it("the previous release's CLI raises no alarm for a host without an agent, and names the way out of a wait", async () => {
    await withServer(CURRENT, ['--memory', '--wait-for', 'hv1'], async ({ url }) => {
      const client = new Client({ server: url });
      const previous = (...args: string[]) =>
        promisify(execFile)(process.execPath, [previousRelease('dist/main.js'), ...args, '--server', url]);
      assert.match((await previous('status')).stdout, /heard from hv1.*ippool resume hv1/s);

      await client.offer({ host: 'hv1', allocations: [], complete: true });
      await client.allocations.create({ network: 'default', vm_id: 'web', host: 'hv1' });
      assert.match((await previous('status')).stdout, /Nothing needs attention/);
      assert.match((await previous('host', 'list')).stdout, /^hv1 /m);
    });
  });

  it("the current CLI lists the agents of the previous release's server", async () => {
    await withServer(previousRelease(), ['--memory'], async ({ url }) => {
      await new Client({ server: url }).hosts.report('hv1', { bindings: [] });
      assert.match((await runCli(['host', 'list', '--server', url])).stdout, /^hv1 +online +in step/m);
    });
  });

  it("the previous release's server gets a current agent's static addresses, and understands its problems", async (t) => {
    await withServer(previousRelease(), ['--memory'], async ({ url }) => {
      const client = new Client({ server: url });
      await client.networks.add({
        name: 'lan',
        cidr: '10.9.0.0/24',
        gateway: 'first',
        unique_mac: true,
        strategy: 'lowest',
      });
      const host = await new Hypervisor(t, 'pve1', url).start(); // it has no dnsmasq, which is a problem
      const guest = { vm_id: 'web', vmid: '100', kind: 'VM', name: 'web', host: 'pve1' } as const;
      const addresses = [{ vrf: 'default', ip: '10.9.0.2', mac: '52:54:00:00:00:01' }];
      host.agent.reporter.setInventory([{ ...guest, addresses, problem: 'It fails', problem_kind: 'unserved' }]);
      host.agent.reporter.setDefined(['db']);
      await host.agent.reporter.report();
      await host.agent.book.segments[0].keeper.sync();
      await host.agent.reporter.report();

      assert.equal((await client.allocations.create({ network: 'lan', vm_id: 'other' })).ip, '10.9.0.3');
      const seen = await client.hosts.get('pve1');
      assert.match(seen.guest_problems.join(), /It fails/);
      assert.equal(hostProblemsOf(seen)[0].kind, 'dnsmasq');
      await host.stop();
    });
  });

  it("the previous release's client works with the current server", async () => {
    const exported = await importExport<typeof Library>(previousRelease(), 'ippool/client');
    await withServer(CURRENT, ['--memory'], ({ url }) => provision(new exported.Client({ server: url }), exported));
  });

  it("importing a CSV file into a server of the previous release keeps an existing allocation's system labels, such as ippool/nic", async () => {
    await withServer(previousRelease(), ['--memory'], async ({ url }) => {
      const { allocations } = new Client({ server: url });
      const labels = { 'ippool/nic': '0' };
      const { id, ip } = await allocations.create({ network: 'default', vm_id: 'web', labels });
      const stdin = `vm_id,ip,Team\nweb,${ip},qa\n`;
      const { code, stderr } = await runCli(['import', '-', '--map', 'Team=label:team', '--server', url], { stdin });
      assert.equal(code, 0, stderr);
      assert.deepEqual((await allocations.get(id)).labels, { ...labels, team: 'qa' });
    });
  });

  it('the current library runs code written for the previous release, and opens a data folder that that release wrote', async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-library-'));
    t.after(() => rmSync(folder, { recursive: true, force: true }));
    const current = await importExport<typeof Library>(CURRENT, 'ippool');
    const writers = { previous: await importExport<typeof Library>(previousRelease(), 'ippool'), current };
    for (const [name, writer] of Object.entries(writers)) {
      const options = { data: join(folder, name), network: '10.5.0.0/24', sticky: '1h', actor: 'ci', jobs: 'off' };
      const pool = await writer.open(options);
      await provision(pool, writer).finally(() => pool.close());
      const reopened = await current.open(options);
      const again = await reopened.ip.allocate({ vm_id: 'vm-1' }, { network: 'web' }).finally(() => reopened.close());
      assert.equal(again.ip, '10.7.0.10', name);
    }
  });
});
