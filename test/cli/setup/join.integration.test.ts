// Joining with certificates from openssl, and with a cluster. test/libvirt/join.integration.test.ts runs the whole setup.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { promisify } from 'node:util';
import { formatJoinSecret, type JoinSecret, parseJoinSecret } from '../../../src/api/joining/join-secret.ts';
import { Input } from '../../../src/cli/parse/input.ts';
import { readJoinSecret } from '../../../src/cli/setup/join/flags.ts';
import { HostJoin } from '../../../src/cli/setup/join/join.ts';
import { Cluster } from '../../../src/features/cluster/members/cluster.ts';
import { startLan } from '../../features/hypervisors/agent/service.ts';
import { freePort } from '../../config-files/hook-run.ts';
import { FakeMembership, UNPROBED } from '../../support/fake-membership.ts';
import { type Certificates, makeCertificates, makeChain } from '../../support/programs/certificates.ts';
import { startEtcd } from '../../support/programs/etcd.ts';
import { missingNginx, startNginx } from '../../support/programs/nginx.ts';
import { missingPostgres } from '../../support/programs/postgres-programs.ts';
import { Postgres } from '../../support/programs/postgres.ts';
import { previousRelease } from '../../support/programs/releases.ts';
import { missingProgram } from '../../support/programs/tools.ts';
import { startServer } from '../../support/server.ts';
import { ippool, startService } from '../in-process.ts';

function folderFor(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-join-'));
  t.after(() => rmSync(folder, { recursive: true }));
  return folder;
}

async function start(t: TestContext, { ca, cert, key }: Certificates, settings = {}) {
  const { url, stop } = await startService({ memory: true, 'tls-cert': cert, 'tls-key': key, ...settings });
  t.after(stop);
  const env = { IPPOOL_SERVER: url, IPPOOL_CACERT: ca, IPPOOL_CERT: cert, IPPOOL_KEY: key };
  const IPPOOL_TOKEN = (await ippool(['token', 'create', 'root', '--role', 'admin', '-q'], { env })).stdout.trim();
  const add = (words: string) => ippool(['host', 'add', ...words.split(' ')], { env: { ...env, IPPOOL_TOKEN } });
  const keyPath = join(folderFor(t), 'join.key');
  const open = (secret: JoinSecret, more = {}) => HostJoin.open(secret, { tls: {}, machine: [], keyPath, ...more });
  const { stdout, stderr } = await add('hv2 --network default');
  assert.match(stdout, /^ippool setup libvirt --bridge br0 --join \S+\n$/, stderr);
  return { url, add, open, keyPath, secret: readJoinSecret(new Input({ join: stdout }, [])) };
}

describe('joining', () => {
  it('after a hypervisor has used its one-time secret to join the service, a clone of that machine is refused with the same secret', async (t) => {
    const files = makeCertificates(folderFor(t));
    const { open, secret, keyPath } = await start(t, files);
    const joining = await open(secret);
    assert.equal(joining.location.ca, readFileSync(files.ca, 'utf8'));
    await joining.firstSteps()[0].run();
    assert.equal(statSync(keyPath).mode & 0o777, 0o600);
    assert.equal((await open(secret)).token, joining.token);
    await assert.rejects(open(secret, { machine: ['dmi:22222222'] }), /already been used/);
  });

  it('a new hypervisor does not send its join secret to a server whose certificate is not signed by the expected CA, even if the chain includes that CA', async (t) => {
    const files = makeCertificates(folderFor(t));
    const other = makeCertificates(folderFor(t));
    for (const { cert } of [files, other]) appendFileSync(cert, readFileSync(files.ca));
    const { url, open, secret } = await start(t, files, { 'tls-client-ca': files.ca });
    assert.equal(secret.ca, undefined);
    const pairOf = ({ cert, key }: Certificates) => ({ cert: readFileSync(cert), key: readFileSync(key) });
    const handle = t.mock.fn((_, response) => response.end());
    const stranger = createServer(pairOf(other), handle).listen(0, '127.0.0.1');
    t.after(() => stranger.close());
    await once(stranger, 'listening');
    const wrong = `https://127.0.0.1:${stranger.address().port}`;
    const locate = async (...nodes: string[][]) => (await open({ ...secret, nodes }, { tls: pairOf(files) })).location;

    await assert.rejects(locate([wrong]), /the join secret was not sent/);
    assert.deepEqual((await locate([wrong, url])).servers, [url]);
    const { server, servers } = await locate([wrong], [url]);
    assert.deepEqual([server, servers], [url, [wrong, url]]);
    assert.equal(handle.mock.callCount(), 0);
  });

  it('if two hypervisors use the same one-time join secret concurrently on different cluster nodes, only one succeeds', async (t) => {
    const files = makeCertificates(folderFor(t));
    const etcd = await startEtcd();
    const node = (id: string) => ({ memory: false, etcd: etcd.endpoints.join(), 'node-id': id });
    const other = await startService({ ...node('a'), 'tls-cert': files.cert, 'tls-key': files.key });
    t.after(other.stop);
    const { url, add, open } = await start(t, files, node('b'));
    t.after(() => etcd.stop());
    const secret = parseJoinSecret((await add('hv2 -n default -q')).stdout.trim());
    assert.equal(secret.nodes.length, 2);
    assert.deepEqual(new Set((await open(secret)).location.servers), new Set([url, other.url]));
    const machines = await Promise.all(secret.nodes.map((urls) => open({ ...secret, nodes: [urls] })));
    const results = await Promise.allSettled(machines.map((each) => each.firstSteps()[0].run()));
    assert.deepEqual(results.map(({ reason }) => reason?.details.reason).sort(), ['used', undefined]);
  });

  it('a new hypervisor can verify a service whose certificate comes from an intermediate CA, with a private or a public root CA', async (t) => {
    const files = makeChain(folderFor(t));
    appendFileSync(files.cert, readFileSync(files.intermediate));
    const { url, open, secret } = await start(t, files);
    assert.equal((await open(secret)).location.ca, readFileSync(files.ca, 'utf8'));

    await assert.rejects(open({ ...secret, ca: undefined, fingerprint: undefined }), /was not sent.*--cacert/);
    // Only a new process can count the root among the public CAs.
    const script = `import { locate } from '${new URL('../../../src/cli/setup/join/locate.ts', import.meta.url).href}';
      console.log(JSON.stringify(await locate({ nodes: [['${url}']] }, {})));`;
    const args = ['--import', 'tsx', '--input-type=module', '--eval', script];
    const env = { ...process.env, NODE_EXTRA_CA_CERTS: files.ca };
    const { stdout } = await promisify(execFile)(process.execPath, args, { env });
    assert.deepEqual(JSON.parse(stdout), { server: url, servers: [url] });
  });

  it(
    'a hypervisor can join the service through a reverse proxy that has a path prefix and uses a different CA than the service',
    { skip: missingNginx() },
    async (t) => {
      const { url, add, open } = await start(t, makeCertificates(folderFor(t)));
      const { ca, cert, key } = makeCertificates(folderFor(t));
      const address = `127.0.0.1:${await freePort()}`;
      const site = `server { listen ${address} ssl; ssl_certificate ${cert}; ssl_certificate_key ${key};
      location /ippool/ { proxy_pass ${url}/; proxy_set_header Host $http_host; } }`;
      t.after((await startNginx(site, `http://${address}`)).stop);
      const proxy = `https://${address}/ippool`;
      const secretFor = async (flags: string) =>
        parseJoinSecret((await add(`hv2 -n default -q --url ${proxy}/${flags}`)).stdout.trim());

      const direct = await secretFor('');
      await assert.rejects(open(direct), /was not sent.*--cacert/);
      await open(direct, { tls: { ca: readFileSync(ca) } });
      const joining = await open(await secretFor(` --server ${proxy} --cacert ${ca}`));
      assert.deepEqual(joining.location.servers, [proxy]);
      for (const step of [...joining.firstSteps(), ...joining.lastSteps()]) await step.run();
    },
  );

  it(
    'in a PostgreSQL cluster, "host add" puts every node\'s URL into a new hypervisor\'s join secret, and reports nodes whose CAs differ',
    { skip: missingPostgres() },
    async (t) => {
      const postgres = await Postgres.start();
      const shared = folderFor(t);
      const running: { stop(): Promise<void> }[] = [postgres];
      t.after(async () => {
        for (const each of running) await each.stop();
      });
      const IPPOOL_TOKEN = 'a'.repeat(32);
      const file = join(shared, 'token');
      writeFileSync(file, IPPOOL_TOKEN);
      const common = { postgres: postgres.url, host: '0.0.0.0', 'admin-token-file': file, 'tls-auto': true };
      const startNode = async (id: string, dir: string) => {
        const node = await startService({ ...common, 'node-id': id, 'tls-dir': dir, 'tls-name': `node${id}.test` });
        running.unshift(node);
        return new URL(node.url).port;
      };
      const ports = [await startNode('1', shared), await startNode('2', shared)];
      const urls = ports.map((port) => `https://127.0.0.1:${port}`);
      const env = { IPPOOL_TOKEN, IPPOOL_SERVER: urls[0], IPPOOL_CACERT: join(shared, 'ca.pem') };
      const add = () => ippool(['host', 'add', 'hv2', '-n', 'default', '-q'], { env });
      const secret = parseJoinSecret((await add()).stdout.trim());
      assert.equal(secret.nodes.length, 2);
      assert.deepEqual(
        secret.nodes.map(([first]) => first),
        [`https://node1.test:${ports[0]}`, `https://node2.test:${ports[1]}`],
      );
      const openAt = (url: string) =>
        HostJoin.open({ ...secret, nodes: [[url]] }, { tls: {}, machine: [], keyPath: join(shared, 'join.key') });
      await (await openAt(urls[1])).firstSteps()[0].run();
      await (await openAt(urls[0])).lastSteps()[0].run();

      await startNode('3', folderFor(t));
      assert.match((await add()).stderr, /nodes 1 and 3 have different CAs/);
    },
  );

  it("a new hypervisor's join secret lists a node-specific URL, not the wildcard address, for a cluster node that listens on 0.0.0.0 or [::]", async (t) => {
    const membership = new FakeMembership([]);
    const nodes = [
      { node: 'a', url: 'https://a.test:8080' },
      { node: 'b', url: 'https://0.0.0.0:8080', urls: ['https://all.test:8080'] },
      { node: 'c', url: 'https://[::]:8080', urls: ['https://all.test:8080', 'https://c.test:8080'] },
    ];
    membership.nodes = () => Promise.resolve(nodes);
    const { admin } = await startLan(t, { cluster: new Cluster({ membership, node: 'a', ...UNPROBED }) });
    const { secret } = await admin.hosts.add('hv2', { networks: ['lan'] });
    assert.deepEqual(parseJoinSecret(secret).nodes, [
      ['https://a.test:8080'],
      ['https://b:8080'],
      ['https://c.test:8080'],
    ]);
    nodes.push({ node: '4', url: 'https://0.0.0.0:8080' });
    await assert.rejects(admin.hosts.add('hv2', { networks: ['lan'] }), /node 4 .*--advertise-url/);
  });

  it("if the server has many addresses, a new hypervisor's join secret lists the address in that hypervisor's network first", async (t) => {
    const others = Array.from({ length: 9 }, (_, index) => `IP:172.${17 + index}.0.1`);
    const names = ['DNS:hv1', 'IP:127.0.0.1', ...others, 'IP:10.9.0.6'].join();
    const cert = readFileSync(makeCertificates(folderFor(t), { names }).cert);
    const { admin } = await startLan(t, { tls: { current: { cert } } });
    const { nodes } = parseJoinSecret((await admin.hosts.add('hv2', { networks: ['lan'] })).secret);
    const hosts = nodes.flat().map((url) => new URL(url).hostname);
    assert.deepEqual([hosts.length, ...hosts.slice(0, 2)], [8, '10.9.0.6', 'hv1']);
  });

  it('a hypervisor can join a server of the previous release', { skip: missingProgram(previousRelease) }, async (t) => {
    const server = await startServer({
      command: [process.execPath, previousRelease('dist/main.js')],
      args: ['--memory'],
    });
    t.after(() => server.stop());
    const run = async (words: string, env = {}) =>
      (await ippool([...words.split(' '), '--quiet', '--server', server.url], { env })).stdout.trim();
    const IPPOOL_TOKEN = await run('token create root --role admin');
    const secret = parseJoinSecret(await run(`host add hv2 --network default --url ${server.url}`, { IPPOOL_TOKEN }));
    const joining = await HostJoin.open(secret, { tls: {}, machine: [], keyPath: join(folderFor(t), 'join.key') });
    assert.deepEqual(joining.others, []);
  });

  it('"host add" explains invalid arguments, and keeps the host\'s previously issued join secret valid', async (t) => {
    const { add, open, secret } = await start(t, makeCertificates(folderFor(t)));
    for (const [words, message] of [
      ['hv2', /--network/],
      ['hv2 -n nowhere', /nowhere/],
      ['hv;2 -n default', /1 to 64 letters/],
      ['hv2 -n default --url http://ippool.test', /must be an https URL/],
      ['hv2 -n default --hypervisor xen', /libvirt/],
    ]) {
      const { stdout, stderr } = await add(words);
      assert.equal(stdout, '');
      assert.match(stderr, message);
    }
    await open(secret);

    const text = formatJoinSecret(secret);
    const file = join(folderFor(t), 'secret');
    const read = (flags: object) => readJoinSecret(new Input(flags, []));
    writeFileSync(file, `\uFEFF${text}\r\n`, 'utf16le');
    assert.deepEqual(read({ 'join-file': file }), secret);
    for (const wrong of ['', text.slice(0, -4), secret.token, `${text} ${text}`]) {
      assert.throws(() => read({ join: wrong }), /one complete join secret/);
    }
    assert.throws(() => read({ join: text, host: 'hv3' }), /is for hv2/);
    assert.throws(() => read({ join: text, server: 'http://ippool.test' }), /https URL/);
  });
});
