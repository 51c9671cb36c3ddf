import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { openAuthority } from '../../../src/server/auto-tls/authority.ts';
import { keyText, newKey, serverCertificate } from '../../../src/server/auto-tls/x509.ts';
import { nodeFetch } from '../../../src/client/node-fetch.ts';
import { readSuccession } from '../../../src/server/succession/file.ts';
import { CHALLENGE_HEADER, PROOF_HEADER, prove } from '../../../src/server/succession/proof.ts';
import { followSuccessor } from '../../../src/server/succession/stepped-down.ts';
import { SuccessorWatch } from '../../../src/server/succession/watch.ts';
import { runCli } from '../../support/cli.ts';
import { eventually, until } from '../../support/until.ts';
import { recover } from './recover.ts';
import { Site } from './site.ts';

const HOUR = 3_600_000;

/** The service of host 1 has failed, and was recovered on host 2. */
async function recovered(t: TestContext): Promise<{ site: Site; backup: string }> {
  const site = await Site.make(t);
  const backup = await site.backUp(1);
  await site.stop(1);
  await site.recover(backup, 2);
  return { site, backup };
}

/** Runs an HTTPS server on a host, with a certificate from the site's CA. @returns the challenges that it has received */
async function serveWithCertificate(
  t: TestContext,
  site: Site,
  host: number,
  proofOf?: (challenge: string, key) => string,
) {
  const key = newKey();
  const cert = await serverCertificate(await openAuthority(site.tls), key, [site.address(host)], Date.now() + HOUR);
  const challenges: string[] = [];
  const server = createServer({ key: keyText(key), cert }, (request, response) => {
    const challenge = String(request.headers[CHALLENGE_HEADER]);
    challenges.push(challenge);
    if (proofOf) response.setHeader(PROOF_HEADER, proofOf(challenge, key));
    response.end();
  });
  await once(server.listen(site.port, site.address(host)), 'listening');
  t.after(() => server.close());
  return challenges;
}

function ask(command: string, site: Site, host: number) {
  return runCli([...command.split(' '), '--server', site.url(host), '--cacert', site.caFile]);
}

describe('a service that a recovery has replaced', () => {
  it('a server that was replaced in a disaster recovery refuses requests, even after it restarts while its replacement is down', async (t) => {
    const { site } = await recovered(t);
    await site.start(1);
    const refusal = { code: 'service_replaced', status: 503, details: { successor: site.url(2) } };
    await assert.rejects(site.client(1).ip.allocate({ vm_id: 'new' }), refusal);
    const { code, stdout } = await ask('doctor --memory', site, 1);
    assert.equal(code, 1);
    assert.match(stdout.replaceAll(/\s+/g, ' '), /has stepped down, because .*systemctl disable.*ippool reinstate/);
    assert.match((await ask('status', site, 1)).stdout, /not ready \(replaced by https:/);

    const files = () => readdirSync(site.dir(1), { withFileTypes: true }).filter((entry) => entry.isFile());
    const contents = () => files().map(({ name }) => [name, readFileSync(join(site.dir(1), name))]);
    const before = contents();
    await site.stop(2);
    await site.restart(1);
    await assert.rejects(site.client(1).ip.allocate({ vm_id: 'new' }), refusal);
    await site.stop(1);
    await site.start(1, { 'tls-auto': false });
    const statusOf = async (path: string) => (await fetch(`${site.url(1).replace('https', 'http')}${path}`)).status;
    assert.deepEqual([await statusOf('/livez'), await statusOf('/readyz')], [200, 503]);
    assert.deepEqual(contents(), before);
  });

  it('an old server keeps serving while its replacement from a disaster recovery is unreachable, and steps down once it reaches it', async (t) => {
    const { site } = await recovered(t);
    await site.stop(2);
    const challenges = await serveWithCertificate(t, site, 3);
    await site.start(1);
    await site.client(1).ip.allocate({ vm_id: 'new' });
    await until('it has asked more often than in the early rounds', () => challenges.length > 10);
    await site.start(2);
    await until('it has found its successor', () => site.fatal.has(1));
    assert.equal(site.fatal.get(1)?.code, 'service_replaced');
    await site.stop(2);
    await site.restart(1);
    assert.equal(await site.stateOf(1), site.url(2));
  });

  it('a server keeps asking a silent host for a successor, but neither a host that has reported nor one that was declared dead', async (t) => {
    const site = await Site.make(t);
    await site.report(4, 1);
    await site.client(1).hosts.declareDead('hv4', { force: true });
    await site.restart(1);
    await site.report(3, 1);
    const asked = await Promise.all([2, 3, 4].map((host) => serveWithCertificate(t, site, host)));
    // The other two are asked only in the rounds, together with the silent host.
    await until(
      'it has asked the silent host most often',
      () => asked[0].length >= Math.max(asked[1].length, asked[2].length) + 3,
    );
  });

  it('to learn whether a disaster recovery has replaced it, a server saves the source addresses of its hosts, not the addresses they claim', async (t) => {
    const site = await Site.make(t);
    await site.report(2, 1, { bindings: [{ networks: ['default'] }], addresses: ['10.1.0.2'] });
    await site.report(1, 1);
    await until('it has saved the addresses', () => readSuccession(site.dir(1)).candidates.length > 1);
    assert.deepEqual(readSuccession(site.dir(1)).candidates, [site.url(2), site.url(3)]);
    assert.equal(statSync(join(site.dir(1), 'succession.json')).mode & 0o777, 0o600, 'doctor warns about other modes');
  });

  it('a running server checks whether a disaster recovery has replaced it only while one of its hosts has stopped reporting', async (t) => {
    const site = await Site.make(t);
    const challenges = await serveWithCertificate(t, site, 2);
    const options = { dir: site.dir(4), file: { candidates: [] }, ca: readFileSync(site.caFile, 'utf8') };
    const watch = new SuccessorWatch({ ...options, log: { warn: assert.fail }, clock: () => 0, signal: t.signal });
    await site.stop(1);
    challenges.length = 0;
    let isSilent = false;
    watch.follow({ recovery: () => undefined, candidates: () => [site.url(2)], isAnySilent: () => isSilent });
    await watch.poll();
    assert.equal(challenges.length, 0);
    isSilent = true;
    await watch.poll();
    assert.equal(challenges.length, 1);
  });

  it("a server keeps serving if an impostor without the CA's key claims to be its replacement, even with a replayed valid signature", async (t) => {
    const { site } = await recovered(t);
    const fetch = nodeFetch(undefined, { ca: readFileSync(site.caFile) });
    const real = await fetch(`${site.url(2)}/livez`, {
      method: 'GET',
      headers: { [CHALLENGE_HEADER]: '0'.repeat(32) },
    });
    await real.text();
    const proof = real.headers.get(PROOF_HEADER);
    assert.ok(proof);
    await site.stop(2);
    const claim = { recovered_at: Date.now(), rank: Date.now() };
    const asked = [
      await serveWithCertificate(t, site, 2, () => proof),
      await serveWithCertificate(t, site, 3, (challenge, key) => prove(claim, challenge, key)!),
    ];
    await site.start(1);
    assert.ok(asked.every((challenges) => challenges.length > 0));
    assert.equal(await site.stateOf(1), 'healthy');
  });

  it('a server keeps serving if its backup is recovered on another machine under a different certificate authority', async (t) => {
    const site = await Site.make(t);
    const otherCa = join(site.folder, 'other');
    await openAuthority(otherCa);
    await recover(await site.backUp(1), otherCa, site.dir(2));
    await site.start(2);
    await site.restart(1);
    assert.equal(await site.stateOf(1), 'healthy');
  });

  it('after a disaster recovery, the new server reports that the old server is running again and has stepped down', async (t) => {
    const { site } = await recovered(t);
    const reported = async () => (await site.client(2).health()).replaced_services?.[0];
    assert.equal(await reported(), undefined);
    await site.start(1);
    // The old service listens a moment before it has found its successor.
    await until('it is reported', async () => (await reported())?.has_stepped_down);
    assert.deepEqual(await reported(), { url: site.url(1), has_stepped_down: true });
    assert.deepEqual((await site.client(2).summary({})).replaced_services, [await reported()]);
    assert.match((await ask('doctor --memory', site, 2)).stdout, /Old service.*has stepped down, but still runs/);
  });

  it('after a disaster recovery, "ippool doctor" and "ippool status" warn if the old server is still active and may allocate addresses', async (t) => {
    const { site } = await recovered(t);
    await serveWithCertificate(t, site, 1);
    await until('it is reported', async () => (await site.client(2).health()).replaced_services);
    assert.match((await ask('doctor --memory', site, 2)).stdout, /Old service.*still answers, and may give out/);
    assert.match((await ask('status', site, 2)).stdout, /The replaced service at \S+ still answers, and may/);
  });

  it('a server refuses to start if succession.json, the file that says whether a disaster recovery has replaced it, is damaged', async (t) => {
    const site = await Site.make(t);
    await site.stop(1);
    for (const [text, code] of [
      ['{"version":1,"succ', 'data_corrupt'],
      ['{"version":1,"successor":{},"candidates":[]}', 'data_corrupt'],
      ['{"version":2}', 'data_mismatch'],
    ]) {
      writeFileSync(join(site.dir(1), 'succession.json'), text);
      await assert.rejects(site.start(1), { code });
    }
  });
});

describe('a plain restore', () => {
  it('unlike a disaster recovery, restoring a backup on another machine does not make the original server step down', async (t) => {
    const { site, backup } = await recovered(t);
    await site.report(3, 2);
    await site.restore(await site.backUp(2), 3);
    await site.restart(2);
    assert.deepEqual([await site.stateOf(2), await site.stateOf(3)], ['healthy', 'healthy']);

    await site.stop(2);
    await site.start(1);
    assert.equal(await site.stateOf(1), 'healthy');
    await site.stop(3);
    await site.restore(backup, 3);
    await site.restart(1);
    assert.equal(await site.stateOf(1), 'healthy');
  });

  it('restoring an earlier backup on the new server after a disaster recovery still keeps the old server from serving', async (t) => {
    const { site, backup } = await recovered(t);
    await site.stop(2);
    await site.restore(backup, 2);
    await site.start(1);
    assert.equal(await site.stateOf(1), site.url(2));
  });
});

describe('several recoveries', () => {
  it("after two disaster recoveries in a row, both earlier servers defer to the newest server, even if the newest server's clock is wrong", async (t) => {
    const { site } = await recovered(t);
    await site.start(1);
    await site.report(3, 2);
    const backup = await site.backUp(2);
    await site.stop(2);
    await site.recover(backup, 3, 1000);
    await site.start(2);
    assert.deepEqual([await site.stateOf(2), await site.stateOf(3)], [site.url(3), 'healthy']);
    // The running service does the same in the background, through the same temporary file.
    await eventually(() => followSuccessor(site.dir(1)));
    assert.equal(await site.stateOf(1), site.url(3));
  });

  it('a second disaster recovery can move the service back to its original machine', async (t) => {
    const { site } = await recovered(t);
    await site.start(1);
    const backup = await site.backUp(2);
    await Promise.all([site.stop(1), site.stop(2)]);
    await site.recover(backup, 1);
    await site.start(2);
    assert.deepEqual([await site.stateOf(1), await site.stateOf(2)], ['healthy', site.url(1)]);
  });

  it('if two servers are recovered from the same backup, the one that was recovered first steps down', async (t) => {
    const { site, backup } = await recovered(t);
    await site.stop(2);
    await site.recover(backup, 3, Date.now() + 1);
    await site.start(2);
    await site.start(1);
    await site.restart(3);
    const states = await Promise.all([1, 2, 3].map((host) => site.stateOf(host)));
    assert.deepEqual(states, [site.url(3), site.url(3), 'healthy']);
  });
});

describe('ippool reinstate', () => {
  const reinstate = (dir: string) => runCli(['reinstate', '--data', dir]);

  it('after a disaster recovery, "ippool reinstate" refuses to reactivate the old server while the new server still responds', async (t) => {
    const { site } = await recovered(t);
    await site.start(1);
    const { code, stderr } = await reinstate(site.dir(1));
    assert.equal(code, 1);
    assert.match(stderr, /The successor at .* still answers.*systemctl disable/);
    assert.equal(await site.stateOf(1), site.url(2));

    assert.match((await reinstate(site.dir(2))).stdout, /Nothing to do/);
    assert.equal((await reinstate(site.dir(4))).code, 2);
  });

  for (const [title, isSet] of [
    ['a reinstated server waits for the hosts of --wait-for again', true],
    ['a server that was reinstated without --wait-for waits at its next start with it', false],
  ]) {
    it(title, async (t) => {
      const site = await Site.make(t);
      const flags = { 'wait-for': 'hv7' };
      await site.stop(1);
      await site.start(1, flags);
      await site.client(1).offer({ host: 'hv7', allocations: [], complete: true });
      await site.report(2, 1);
      const backup = await site.backUp(1);
      await site.stop(1);
      await site.recover(backup, 2);
      await site.start(1, isSet ? flags : {});
      await site.stop(2);
      await reinstate(site.dir(1));

      await until('it serves', async () => (await site.stateOf(1)) === 'healthy');
      if (!isSet) {
        await site.stop(1);
        await site.start(1, flags);
      }
      await assert.rejects(site.client(1).ip.allocate({ vm_id: 'new' }), { message: /heard from hv7/ });
    });
  }

  it('"ippool reinstate" reactivates a server that a disaster recovery replaced, and makes its replacement step down', async (t) => {
    const site = await Site.make(t);
    await site.client(1).networks.update('default', { unique_mac: true });
    await site.report(2, 1, { bindings: [{ networks: ['default'] }] });
    const backup = await site.backUp(1);
    await site.stop(1);
    await site.recover(backup, 2);
    await site.start(1);
    await site.stop(2);
    assert.match((await reinstate(site.dir(1))).stdout, /^Reinstated/);
    await until('it serves', async () => (await site.stateOf(1)) === 'healthy');
    await assert.rejects(site.client(1).ip.allocate({ vm_id: 'new' }), { code: 'agents_pending' });
    const { restored_at } = await site.client(1).hosts.get('hv2');
    await site.report(2, 1, { bindings: [{ networks: ['default'] }], recovered_from: restored_at });

    await site.start(2);
    assert.equal(await site.stateOf(2), site.url(1));
    await site.restart(1);
    await site.client(1).ip.allocate({ vm_id: 'new' });

    await site.stop(1);
    await site.recover(backup, 3);
    await site.start(1);
    assert.equal(await site.stateOf(1), site.url(3));
  });
});
