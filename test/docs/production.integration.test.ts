import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { shellQuoted } from '../../src/base/shell-quote.ts';
import { assertFails } from '../proxmox/node.ts';
import { unwrappedText } from '../support/page.ts';
import { makeCertificates } from '../support/programs/certificates.ts';
import { Hypervisor, missingHypervisor } from '../support/programs/hypervisor.ts';
import { MAIN } from '../support/server.ts';
import { eventually } from '../support/until.ts';

const PAGE = 'docs/operate/production.md';
const HOST_TOKEN = '-H "Authorization: Bearer $(cat hv-1.token)"';

/** The code blocks from a heading to the end of the page. */
function blocksFrom(page: string, heading: string): string[] {
  const [, text = ''] = unwrappedText(page).split(`\n## ${heading}\n`);
  return Array.from(text.matchAll(/^```sh(?:ell)?\n([^]*?)\n```$/gm), ([, block = '']) => block);
}

async function makeHost(t: TestContext): Promise<Hypervisor> {
  const host = await Hypervisor.makeBare('hv1', () => Promise.resolve(), ['groupadd']);
  t.after(() => host.stop());
  await host.run('echo 127.0.0.1 ippool.example.com >> /etc/hosts');
  // cron's PATH lacks the folder of the stand-in.
  await host.run('ln -s "$(readlink -f "$(command -v systemctl)")" /usr/bin/systemctl');
  return host;
}

function statusOn(host: Hypervisor, flags = ''): Promise<string> {
  return host.run(
    `curl -so /dev/null -w '%{http_code}' --cacert ca.pem ${flags} https://ippool.example.com:8080/api/v1/ip/vm-1`,
  );
}

/** Runs the manual's line for mail (0) or for ntfy (1) with the shell and the variables of cron. Returns its output and its exit code. */
function runAsCron(host: Hypervisor, index: number): Promise<string> {
  const [, line] = [...unwrappedText('docs/operate/monitoring.md').matchAll(/^0 \* \* \* \* root ([^%\n]*)$/gm)][index];
  const command = shellQuoted(line.replace('https://ntfy.example.com', 'http://127.0.0.1:8099'));
  // The stand-in for systemctl finds its units only through its own folder.
  return host.run(
    `cd; env -i HOME=$HOME LOGNAME=root PATH=$(dirname "$(command -v systemctl)"):/usr/bin:/bin /bin/sh -c ${command} 2>&1 && echo exit 0 || echo exit $?`,
  );
}

describe(PAGE, { skip: missingHypervisor() }, () => {
  it("the production checklist's commands set up TLS, tokens, and backups, and the backups restore the server on another machine", async (t) => {
    const host = await makeHost(t);
    const lines = blocksFrom(PAGE, '1. Set up the server').slice(0, 4).join('\n').split('\n');
    const doctor = lines.pop();
    for (const line of lines) await host.run(line);

    // The doctor also judges the clock and the speed of the disk, which the checklist does not control.
    const report = await host.run(`${doctor} --json || [ $? = 1 ]`);
    for (const subject of ['Service', 'Tokens', 'Backups']) {
      assert.equal(JSON.parse(report).findings.find(({ about }) => about === subject)?.level, 'ok', report);
    }

    await host.run('cp /etc/ippool/server-ca.pem ca.pem');
    assert.equal(await statusOn(host), '401');
    assert.equal(
      await statusOn(host, '-H "Authorization: Bearer $(. /etc/ippool/backup.env; echo $IPPOOL_TOKEN)"'),
      '403',
    );
    // As with docker exec, the server's variables are enough to find its CA.
    await host.run(
      'HOME=/none IPPOOL_TLS_AUTO=true IPPOOL_DATA=/var/lib/ippool IPPOOL_TOKEN=$(cat prometheus.token) ippool stats',
    );

    // These copies have the CA as an archive, and the backups in a subfolder.
    const [keepCa] = blocksFrom('docs/operate/certificates.md', "Keep the CA's key");
    await host.run(
      `${keepCa}; systemctl start ippool-backup; cp -rL /var/lib/ippool-backups /etc/ippool/admin.token .`,
    );
    const other = await makeHost(t);
    const from = host.machine.folder;
    await other.run(`cp -r ${from}/{ca.pem,hv-1.token,ippool-ca.tar,admin.token,ippool-backups} .`);
    await other.run(`${lines[0]} --restore .`);
    assert.equal(await statusOn(other, HOST_TOKEN), '200');
    await other.run(blocksFrom('docs/operate/backup.md', 'Restore under systemd')[0]!);
    await other.run('systemctl start ippool');
    assert.equal(await statusOn(other, HOST_TOKEN), '200');
    await other.run('ippool stats; systemctl start ippool-backup');
  });

  it('setup server prints the steps by which a trial becomes the service, with its networks and addresses', async (t) => {
    const host = await makeHost(t);
    const list = () => host.run('ippool network list --json; ippool list --json');
    await host.machine.start(`sh -c 'echo $$ > trial.pid; exec ippool serve --network 10.20.0.0/24'`, 'trial.log');
    await host.machine.until('ippool allocate --vm vm-1');
    const before = await list();

    const { stderr } = await host.machine.run('ippool setup server --name ippool.example.com');
    const [backUp, restore] = stderr.match(/(?<=run )ippool .*?(?=[,.] )/g) ?? assert.fail(stderr);
    const [pageBackUp, pageRestore] = blocksFrom(PAGE, 'Keep the data of a trial');
    assert.ok(backUp.startsWith(pageBackUp), backUp);
    assert.equal(restore.replace(' --name=ippool.example.com', ''), pageRestore);

    await host.run(backUp);
    await assertFails(host, restore, /Then stop it, and repeat this command/);
    await host.run('kill $(cat trial.pid)');
    await host.machine.until('! ss --listening --tcp --numeric | grep :8080');
    assert.match(await host.run(`${restore}; cp /etc/ippool/server-ca.pem ca.pem`), /Local scripts need the URL/);
    assert.equal(await list(), before);
    assert.equal(await statusOn(host), '401');
    await host.run('ippool resume');
    assert.match(await host.run('ippool allocate --vm vm-2 --quiet'), /^10\.20\.0\.(?!2$)\d+$/m);

    // Like a container's proxy, this process is not recognizable as ippool. The service has data now, which no trial may replace.
    await host.run(`systemctl stop ippool; ln -s ${shellQuoted(MAIN)} other.js`);
    await host.machine.start('node other.js serve --memory', 'other.log');
    await host.machine.until('curl --fail http://127.0.0.1:8080/readyz');
    await assertFails(host, 'ippool setup server', /Another ippool answers at \S+ Stop it first/);

    // The node of a cluster has data too, although it has no journal.
    await host.run('rm /var/lib/ippool/journal-*; echo IPPOOL_ETCD=http://127.0.0.1:2379 >> /etc/default/ippool');
    await assertFails(host, 'ippool setup server', /Stop it first\. The service has its own data in etcd/);
  });

  it('a server refuses to start after its data folder is lost, until it is restored or told to begin anew', async (t) => {
    const host = await makeHost(t);
    const allocate = async (vm: string) => (await host.run(`ippool allocate --vm ${vm} --quiet`)).trim();
    const refusal = /contains no ippool data[^]*--restore \/var\/lib\/ippool-backups[^]*--start-empty/;
    const lose = 'systemctl stop ippool; rm -r /var/lib/private/ippool';
    await host.run('ippool setup server');
    const first = await allocate('vm-1');
    await host.run(
      `sleep 1; systemctl start ippool-backup; ${blocksFrom(PAGE, '3. Keep copies on another machine')[0]}`,
    );

    await assertFails(host, `${lose}; systemctl start ippool`, refusal);
    assert.equal(await host.run('ls -A /var/lib/ippool/'), '', 'the service has created neither a CA nor a journal');
    await assertFails(host, 'ippool setup server --force', refusal);
    // A start of an earlier release leaves a journal without records, as this one does outside of its unit.
    await assertFails(host, 'ippool serve --data /var/lib/ippool --host 0.0.0.0 --require-token', /no token exists/);
    await host.run('ls /var/lib/ippool/journal-0.jsonl');
    await assertFails(host, 'ippool setup server', refusal);

    await host.run(lose);
    await assertFails(host, 'ippool setup server --restore /var/lib/ippool-backups', /lacks the CA.*--force/);
    assert.match(
      await host.run(blocksFrom('docs/guides/host-failure.md', 'Recover the service')[0]!),
      /ippool\s+resume/,
    );
    await host.run('ippool resume');
    assert.notEqual(await allocate('vm-2'), first);

    await host.run(`${lose}; ippool setup server --start-empty`);
    assert.equal(await allocate('vm-3'), first);
    await assertFails(host, `${lose}; ippool setup server`, refusal);
  });

  it("the production checklist's backup alert is sent by mail or ntfy only if a backup is missing", async (t) => {
    const host = await makeHost(t);
    await host.run('ippool setup server');
    for (const index of [0, 1]) assert.match(await runAsCron(host, index), /^exit 0/);
    await host.run('rm /var/lib/ippool-backups/*');
    const mail = await runAsCron(host, 0);
    assert.match(mail, /^error backup: .*exit 1/s);
    const topic = `http.createServer((request, response) => request.pipe(fs.createWriteStream('message')).on('close', () => response.end(process.exit))).listen(8099)`;
    await host.run(`node -e ${shellQuoted(topic)} >/dev/null 2>&1 &`);
    await eventually(async () => assert.match(await host.run('ss -Hltn sport = :8099'), /8099/));
    assert.match(await runAsCron(host, 1), /^exit 0/);
    assert.match(await host.run('cat message'), /^error backup: /);
    await host.run(/then run (.*)/.exec(mail)![1]);
    assert.match(await runAsCron(host, 0), /^exit 0/);
  });

  it("a server that is set up with the user's own TLS certificate, as in the production checklist, keeps that certificate if the setup is undone", async (t) => {
    const host = await makeHost(t);
    const { ca, cert, key } = makeCertificates(join(host.machine.folder, 'own'), { names: 'DNS:ippool.example.com' });
    await host.run(`cp ${ca} ca.pem; cp ${cert} server.pem; cp ${key} server.key; ippool setup server`);
    const [setUp, undo] = blocksFrom(PAGE, 'Use your own certificate');
    await host.run(setUp!);
    assert.equal(await statusOn(host), '401');
    assert.match(await runAsCron(host, 0), /^warning certificate: /);
    assert.match(await host.run('ippool setup server'), /^Nothing to do/);
    await host.run(`${undo}; ippool stats`);
    assert.equal(await statusOn(host), '401');
    assert.match(await host.run('ss -Hltn sport = :8080'), /127\.0\.0\.1:8080/);
  });
});
