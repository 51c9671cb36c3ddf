import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import type { ClusterStatus } from '../../src/api/schemas/cluster.ts';
import { RAISED_LIMITS_ENV } from '../support/limit.ts';
import { missingEtcd } from '../support/programs/etcd-binary.ts';
import { Machine, missingMachine, quoted } from '../support/programs/machine.ts';
import { pageText, tableRows } from '../support/page.ts';
import { GuideCommands } from './guide-commands.ts';

// The commands in test/docs/guides, word for word, on machines that have only ippool.

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const API = 'http://localhost:8080/api/v1';
const guides = new GuideCommands();

describe('the guides of other products', { skip: missingEtcd() || missingMachine({ jq: 'jq', make: 'make' }) }, () => {
  it("the Rust ippool's documented commands start the service, and allocate a VM's address", async (t) => {
    const { run, start } = await make(t);
    await run('mkdir -p target/release && cp bin/ippool target/release');
    await start(guides.find('./target/release/ippool'), 8080);
    const response = JSON.parse(await run(guides.find('"vm_id": "srv-abc123"'))) as Record<string, string>;
    const { ip, vm_id, gateway, network, hostname } = response;
    const documented = ['172.16.0.2', 'srv-abc123', '172.16.0.1', '172.16.0.0/24', 'my-vm'];
    assert.deepEqual([ip, vm_id, gateway, network, hostname], documented);
    await start(`${guides.find('./target/release/ippool --network')} --data second`, 9000);
    assert.match(await run('curl -s localhost:9000/api/v1/ip/stats'), /"network":"192\.168\.1\.0\/24"/);
  });

  it("the Rust ippool's documented hook gets a VM's address, and releases it", async (t) => {
    const { run } = await make(t);
    await run('cp bin/ippool .');
    const [flags] = /--retry [^`]+/.exec(pageText('docs/migrate/rust-ippool.md')) ?? assert.fail('no --retry');
    const serve = `{ RUST_LOG=debug ${guides.find('./ippool --network 172.16.0')} } > 8080.log 2>&1`;
    const allocate = guides.find('VM_IP=').replace('curl', `curl ${flags}`);
    assert.equal(await run(`${serve}; VM_ID=srv-1; ${allocate}; echo $VM_IP`), '172.16.0.2\n');
    assert.match(await run(`VM_ID=srv-1; ${guides.find('release/$VM_ID')}`), /IP released successfully/);
    assert.match(await run('cat 8080.log'), /"DELETE"/);
  });

  it('the commands that go-ipam documents for a single server also work with ippool', async (t) => {
    const { run, start, inClone } = await make(t);
    await start(await inClone('./ipam server'), 8080);
    const lines = ['network add', '--hostname web-server', '-k 5', './ipam list', './ipam stats', './ipam release'];
    const printed = [];
    for (const text of lines) printed.push(await run(await inClone(text)));
    assert.match(printed.join(''), /added successfully[^]*192\.168\.1\.2-192\.168\.1\.6[^]*released successfully/);
    await useApi(run, 'app-server');
    assert.match(await run(guides.find(`curl ${API}/health`)), /"healthy"/);
  });

  it("go-ipam's documented commands start a cluster of one node", async (t) => {
    const { run, start, inClone } = await make(t);
    await run(await inClone('--single-node'));
    await start(await inClone('--config ipam-cluster-data'), 8080);
    assert.match(await run(guides.find(`curl ${API}/cluster/status`)), /"responds":true/);
  });

  it("the 3-node-cluster.sh command from go-ipam's documentation starts three ippool nodes on one machine", async (t) => {
    const { machine, run, inClone } = await make(t);
    await machine.start(await inClone('./scripts/3-node-cluster.sh'), 'script.log');
    for (const port of [8081, 8082, 8083]) {
      await machine.until(`curl -sf localhost:${port}/readyz`);
      assert.equal(nodesIn(await run(guides.find(`curl http://localhost:${port}/api/v1/cluster/status`))), 3);
    }
  });

  it("go-ipam's documented commands start three nodes on one machine, one by one", async (t) => {
    const { machine, run, inClone } = await make(t);
    const nodes = [1, 2, 3];
    for (const node of nodes) await run(await inClone(`--raft-addr localhost:500${node} --data-dir`));
    for (const node of nodes) await machine.start(await inClone(`--port 808${node}`), `${node}.log`);
    for (const node of nodes) await machine.until(`curl -sf localhost:808${node}/readyz`);
    assert.match(await run(await inClone('./ipam cluster status')), /Cluster ID: +100/);
  });

  it('the commands that go-ipam documents for several machines start a three-node ippool cluster, then add and remove a fourth node', async (t) => {
    const { machine, run, start, inClone } = await make(t);
    // One machine plays all of them, so that only the ports of the API differ from the guide.
    const names = [1, 2, 3, 4].map((node) => `node${node}.example.com`);
    await run(`echo '127.0.0.1 localhost ${names.join(' ')}' > hosts && mount --bind hosts /etc/hosts`);
    const ports = [8080, 8082, 8083];
    for (const [index, port] of ports.entries()) {
      await run(await inClone(`--raft-addr node${index + 1}.example.com`));
      const server = await inClone(`node${index + 1}-data/cluster.json --port 8080`);
      await machine.start(server.replace('8080', String(port)), `${port}.log`);
    }
    for (const port of ports) await machine.until(`curl -sf localhost:${port}/readyz`);
    await useApi(run, 'web-server');
    assert.match(await run(guides.find(`curl ${API}/allocations`)), /web-server/);
    assert.match(await run(guides.find(`curl ${API}/audit`)), /ip_allocated/);

    await run(guides.find('"node_id": 4'));
    const asFourth = (line: string) => line.replace('--node-id 3', '--node-id 4').replace('node3-data', 'node4-data');
    const join = await inClone('--raft-addr node3.example.com');
    await run(asFourth(join).replace('node3.example.com:5003', 'node4.example.com:5004'));
    await start(asFourth(await inClone('node3-data/cluster.json --port 8080')).replace('8080', '8084'), 8084);
    await run(guides.find('cluster/nodes/4'));
    assert.equal(nodesIn(await run(`curl -s ${API}/cluster/status`)), 3);
  });

  it('the server starts when all documented environment variables of DotMac, another IP address manager, are set', async (t) => {
    const { start } = await make(t);
    await start(`env ${guides.variables.join(' ')} ippool`, 8080);
  });

  it("ippool serve --help lists every server flag from the documentation of ippool's predecessors", async (t) => {
    const { run } = await make(t);
    const help = await run('ippool serve --help');
    assert.ok(guides.flags.length > 0);
    for (const flag of guides.flags) assert.match(help, new RegExp(`--${flag}\\b`));
  });

  it("every documented command of ippool's predecessors is either tested against ippool or listed in a migration guide", () => {
    const listed = ['rust-ippool', 'go-ipam', 'dotmac']
      .flatMap((product) => tableRows(`docs/migrate/${product}.md`, 'command', 'in ippool'))
      .flatMap(([cell = '']) => [...cell.matchAll(/`([^`]+)`/g)].map(([, text = '']) => text));
    const isOf = (command: string) => (text: string) => `${command} `.startsWith(`${text} `);
    assert.deepEqual(
      guides.untried.filter((command) => !listed.some(isOf(command))),
      [],
    );
    assert.deepEqual(
      listed.filter((text) => !guides.untried.some((command) => isOf(command)(text))),
      [],
    );
  });
});

const nodesIn = (status: string) => (JSON.parse(status) as ClusterStatus).nodes.length;

type Run = (line: string) => Promise<string>;

/** Adds the network of the guides, and allocates an address of it. They have net-123 for the id that the first call returns. */
async function useApi(run: Run, hostname: string): Promise<void> {
  const { id } = JSON.parse(await run(guides.find('"cidr": "10.0.0.0/16"'))) as { id: string };
  assert.match(await run(guides.find(`"hostname": "${hostname}"`).replace('net-123', id)), /"ip":"10\.0\./);
}

async function make(t: TestContext) {
  const machine = await Machine.make(['make', 'npm'], [], RAISED_LIMITS_ENV);
  t.after(() => machine.stop());
  const run: Run = async (line) => {
    const { code, stdout, stderr } = await machine.run(line);
    assert.equal(code, 0, `${line}: ${stdout}${stderr}`);
    return stdout;
  };
  const start = async (line: string, port: number) => {
    await machine.start(`sh -c ${quoted(line)}`, `${port}.log`);
    await machine.until(`curl -sf localhost:${port}/readyz`);
  };
  let isBuilt = false;
  /** A command of go-ipam, in the folder that its README creates. */
  const inClone = async (text: string) => {
    const enter = guides.find('cd go-ipam');
    // In place of `git clone`: a folder of its own for ./ipam and its data.
    if (!isBuilt) {
      await run(
        `mkdir go-ipam && ln -s ${ROOT}* go-ipam && rm -f go-ipam/ipam && ${enter} && ${guides.find('make build')}`,
      );
    }
    isBuilt = true;
    return `sh -c ${quoted(`${enter} && ${guides.find(text)}`)}`;
  };
  return { machine, run, start, inClone };
}
