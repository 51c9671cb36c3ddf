import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { pageText, shellBlocks } from '../support/page.ts';
import { Machine, missingMachine, quoted } from '../support/programs/machine.ts';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const TOOLS = { 'systemd-analyze': 'systemd', setpriv: 'util-linux', openssl: 'openssl', groupadd: 'passwd' };

/** Gives the machine its own /etc, /usr/local, and /var/lib, with ippool where `npm install --global` puts it. */
const SETUP = `set -e
mkdir layers var-lib
mount -t tmpfs tmpfs layers
for folder in /etc /usr/local; do
  layer=$PWD/layers$folder
  mkdir -p "$layer/upper" "$layer/work"
  mount -t overlay overlay -o "lowerdir=$folder,upperdir=$layer/upper,workdir=$layer/work" "$folder"
done
mount --bind var-lib /var/lib
rm -rf /etc/ippool /etc/systemd/system/ippool* /etc/hosts /usr/local/bin/ippool /usr/local/lib/node_modules/ippool
echo '127.0.0.1 localhost ippool.example.com' > /etc/hosts
mkdir -p /usr/local/lib/node_modules/ippool
mount --bind ${quoted(ROOT)} /usr/local/lib/node_modules/ippool
touch /usr/local/lib/node
mount --bind ${quoted(process.execPath)} /usr/local/lib/node
printf '#!/bin/sh\\nexec /usr/local/lib/node /usr/local/lib/node_modules/ippool/dist/main.js "$@"\\n' > /usr/local/bin/ippool
chmod 755 /usr/local/bin/ippool
ln -s ${quoted(`${ROOT}test/docs/systemctl.sh`)} bin/systemctl
touch variables`;

describe('docs/operate/production.md', { skip: missingMachine(TOOLS) }, () => {
  it('sets up TLS, tokens, and backups from which the service can be restored', async (t) => {
    const machine = await Machine.make();
    t.after(() => machine.stop());
    const setup = await machine.run(SETUP);
    assert.equal(setup.code, 0, setup.stderr);
    /** Keeps exported variables for the next line, as one shell would. */
    const type = async (line: string) => {
      const { code, stdout, stderr } = await machine.run(`set -e; . ./variables\n${line}\nexport -p > variables`);
      assert.equal(code, 0, `${line}\n${stdout}${stderr}`);
      return stdout;
    };

    const blocks = pageText('docs/operate/production.md').matchAll(/^```sh\n([^]*?)\n```$/gm);
    const lines = [...blocks].flatMap(([, block = '']) => block.split('\n'));
    const doctor = lines.pop();
    for (const line of lines) await type(line);

    // The doctor also judges the clock and the speed of the disk, which the checklist does not control.
    const report = await type(`${doctor} --json || [ $? = 1 ]`);
    const { findings } = JSON.parse(report) as { findings: { about: string; level: string }[] };
    for (const subject of ['Service', 'Tokens', 'Backups']) {
      assert.equal(findings.find(({ about }) => about === subject)?.level, 'ok', report);
    }

    const status = (token: string) =>
      type(
        `curl -so /dev/null -w '%{http_code}' --cacert server.pem ${token} https://ippool.example.com:8080/api/v1/ip/vm-1`,
      );
    assert.equal(await status(''), '401');
    assert.equal(await status('-H "Authorization: Bearer $(cut -d= -f2 /etc/ippool/backup.env)"'), '403');

    const hypervisor = '-H "Authorization: Bearer $(cat hv-1.token)"';
    await type('ippool release --vm vm-1');
    assert.equal(await status(hypervisor), '404');
    for (const line of shellBlocks('docs/operate/backup.md', '## Restore under systemd').flat()) await type(line);
    assert.equal(await status(hypervisor), '200');
  });
});
