import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import type { SavedPlan } from '../../src/client/client.ts';
import { ippool, startService } from './in-process.ts';

const supernet = '10.50.0.0/16';

async function start(t: TestContext) {
  const server = await startService();
  const dir = mkdtempSync(join(tmpdir(), 'ippool-plan-'));
  t.after(async () => {
    rmSync(dir, { recursive: true });
    await server.stop();
  });
  const run = async (line: string, expected = 0) => {
    const { code, stdout, stderr } = await ippool(line.split(' '), { env: { IPPOOL_SERVER: server.url } });
    assert.equal(code, expected, `${line}: ${stdout}${stderr}`);
    return stdout + stderr;
  };
  const plan = (file: object, flags: string, expected = 0) => {
    writeFileSync(join(dir, 'plan.json'), JSON.stringify(file));
    return run(`plan ${join(dir, 'plan.json')} ${flags}`, expected);
  };
  const save = async (file: object) => (JSON.parse(await plan(file, '--save --json')) as SavedPlan).id;
  const cidrs = async () => {
    const all = JSON.parse(await run('network list --json')) as { cidr: string; kind?: string }[];
    return all.flatMap(({ cidr, kind }) => (kind !== 'container' && cidr.startsWith('10.50.') ? cidr : [])).sort();
  };
  return { run, plan, save, cidrs };
}

describe('a plan file is declarative', () => {
  const box = { name: 'box', kind: 'container', prefix_length: 20 };
  const cases = {
    names: [[{ name: 'db', min_hosts: 50, count: 2 }], { name: 'web', prefix_length: 24 }],
    CIDRs: [[{ cidr: '10.50.4.0/24' }], { cidr: '10.50.5.0/24' }],
    'sizes only': [[{ prefix_length: 24 }, { prefix_length: 25 }], { prefix_length: 26 }],
    'a container': [[box, { parent_ref: 'box', purpose: 'dmz' }], { parent_ref: 'box', purpose: 'dmz' }],
  } as const;
  for (const [what, [requirements, line]] of Object.entries(cases)) {
    it(`reapplying a subnet plan that specifies its networks with ${what} creates only networks that were added to the file since`, async (t) => {
      const { run, plan, cidrs } = await start(t);
      const file = { supernet, requirements };
      await plan(file, '--apply');
      const first = await cidrs();
      const audit = await run('audit');
      assert.match(await plan(file, '--apply'), /\(exists\)\n(.|\n)*^Nothing was changed/m);
      assert.equal(await run('audit'), audit);

      const longer = { supernet, requirements: [line, ...requirements] };
      assert.match(await plan(longer, '--apply'), /applied: added 1 network\./);
      await plan(longer, '--apply');
      const second = await cidrs();
      assert.equal(second.filter((cidr) => !first.includes(cidr)).length, 1);
      const variables = await plan(longer, '--format tfvars');
      assert.deepEqual(
        second.filter((cidr) => !variables.includes(cidr)),
        [],
      );
    });
  }

  it('applying a subnet plan adds a new network instead of reusing an unnamed one that a user or another plan created', async (t) => {
    const { run, plan, cidrs } = await start(t);
    await run(`network add ${supernet} --container`);
    await run('network add 10.50.0.0/24');
    for (const name of ['a', 'b']) await plan({ name, supernet, requirements: [{ prefix_length: 24 }] }, '--apply');
    assert.equal((await cidrs()).length, 3);
  });

  it('applying a subnet plan file a second time changes nothing, even if the file names no container for its networks', async (t) => {
    const { plan } = await start(t);
    const file = { requirements: [{ min_hosts: 50 }] };
    assert.match(await plan(file, '--apply'), /added 1 network/);
    assert.match(await plan(file, '--apply'), /Nothing was changed/);
  });

  it('reapplying a subnet plan is refused if min_hosts was raised beyond the size of the network that the plan already created', async (t) => {
    const { plan } = await start(t);
    await plan({ supernet, requirements: [{ name: 'db', min_hosts: 50 }] }, '--apply');
    assert.match(
      await plan({ supernet, requirements: [{ name: 'db', min_hosts: 500 }] }, '--apply', 1),
      /network_exists/,
    );
  });

  it('applying a saved plan is refused if another network has since taken the planned space in a container', async (t) => {
    const { run, plan, save } = await start(t);
    await plan({ supernet, requirements: [box] }, '--apply');
    const id = await save({ supernet, requirements: [box, { name: 'web', parent_ref: 'box', prefix_length: 24 }] });
    await run('network add 10.50.0.0/25');
    assert.match(await run(`plan apply ${id}`, 1), /plan_outdated/);
  });
});

describe('a saved plan with a new supernet, after a network was added inside', () => {
  const file = { supernet, requirements: [{ name: 'web', prefix_length: 24 }] };

  it('a saved subnet plan can be applied after a network is added to its supernet, if that network overlaps no planned subnet', async (t) => {
    const { run, save, cidrs } = await start(t);
    const id = await save(file);
    await run('network add 10.50.9.0/24');
    await run(`plan apply ${id}`);
    assert.deepEqual(await cidrs(), ['10.50.0.0/24', '10.50.9.0/24']);
  });

  it('a saved subnet plan that conflicts with a newer network can be applied after plan rebase, as the error advises', async (t) => {
    const { run, save, cidrs } = await start(t);
    const id = await save(file);
    await run('network add 10.50.0.0/25');
    assert.match(await run(`plan apply ${id}`, 1), /ippool plan rebase/);
    await run(`plan rebase ${id}`);
    await run(`plan apply ${id}`);
    assert.deepEqual(await cidrs(), ['10.50.0.0/25', '10.50.1.0/24']);
  });
});
