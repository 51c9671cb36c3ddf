import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ippool, startService } from './in-process.ts';

/** Nothing listens there. */
const NO_SERVER = { IPPOOL_SERVER: 'http://127.0.0.1:2' };

async function refused(args: readonly string[], exit: number, env: Readonly<Record<string, string>> = NO_SERVER) {
  const { code, stdout, stderr } = await ippool(args, { env });
  assert.deepEqual([code, stdout], [exit, ''], `${args.join(' ')}: ${stderr}`);
  assert.match(stderr, /^ippool: [^\n]+\n$/);
  return stderr;
}

it("text quoted in an error cannot move the terminal's cursor", async () => {
  assert.match(await refused(['import', 'a\u001B[2Jb'], 2), /a\?\[2Jb/);
});

describe('exit code 2 means a wrong command line:', () => {
  const lines: readonly [line: string, names: RegExp][] = [
    ['network', /needs a verb: add, list/],
    ['network frob', /frob/],
    ['network ad', /Did you mean add\?/],
    ['alocate', /Did you mean allocate\?/],
    ['relaese 10.0.0.1', /Did you mean release\?/],
    ['network add', /network add 10/],
    ['network add 10.1.0.0/16 --colour red', /--colour/],
    ['network add 10.1.0.0/16 --cooldown soon', /--cooldown/],
    ['network update default', /--description TEXT/],
    ['allocate -k none', /--count/],
    ['allocate -k -1', /--count .*-1/],
    ['allocate --hostname a --hostname b', /--hostname/],
    ['allocate --separate', /--separate/],
    ['allocate --from vms.csv --vm vm-1', /--vm .*--from/],
    ['allocate --from vms.csv --ttl 60', /--ttl .*--from/],
    ['allocate --atomic', /--atomic needs --from/],
    ['audit --follow --until 2026-01-31', /--until .*--follow/],
    ['release', /release 192/],
    ['release 10.0.0.1 --vm vm-1', /--vm/],
    ['list --status gone', /--status/],
    ['list --server http://', /--server/],
    ['list --sort size', /--sort .*vm_id/],
    ['list -o yaml', /--output .*wide/],
    ['list --limit 0', /--limit/],
    ['list --server http://127.0.0.1:2 --db x', /--db/],
    ['history', /history 192/],
    ['audit --since 12', /--since/],
    ['cluster join s3cret', /^(?!.*s3cret).*ippool setup server --join SECRET/],
    ['reconcile', /--live/],
    ['reconcile --live no-such-file', /no-such-file/],
    ['import', /needs <file>/],
    ['import no-such-file', /no such file/],
    ['export --format xml', /--format/],
    ['server -a nowhere', /--address/],
  ];
  for (const [line, names] of lines) {
    it(`the invalid command line "${line}" exits with 2`, async () =>
      assert.match(await refused(line.split(' '), 2), names));
  }

  it('the CLI exits with 2 if the name in --actor has characters that are invalid in an HTTP header', async () => {
    assert.match(await refused(['list', '--actor', 'Zoë'], 2), /--actor/);
  });
});

describe('exit code 3 means no service:', () => {
  it('a command exits with 3 if no service is listening', async () => {
    assert.match(await refused(['list'], 3), /127\.0\.0\.1:2: connect ECONNREFUSED .*--server/);
    assert.match(await refused(['list', '--server', '127.0.0.1:2'], 3, {}), /127\.0\.0\.1:2: connect ECONNREFUSED/);
  });
});

describe('exit code 1 means that the service refuses,', () => {
  it('a request that the service refuses exits with 1, and prints the error code', async (t) => {
    const server = await startService();
    t.after(() => server.stop());
    const env = { IPPOOL_SERVER: server.url };
    assert.match(await refused(['allocate', '-c', '10.0.0.0/8'], 1, env), /\(network_not_found\)\n$/);
    assert.match(await refused(['network', 'add', '172.16.0.0/16'], 1, env), /\(network_overlap\)\n$/);
    assert.match(await refused(['network', 'delete', 'none'], 1, env), /\(network_not_found\)\n$/);
    assert.match(await refused(['release', '172.16.0.9'], 1, env), /172\.16\.0\.9 not found: it is not/);
    assert.match(await refused(['release', '10.0.0.1'], 1, env), /10\.0\.0\.1 not found: no network/);
    assert.match(await refused(['release', 'fd00::1'], 1, env), /fd00::1 not found: no network/);
  });

  it('an invalid value exits with 2, whether the CLI or the service detects it', async (t) => {
    const server = await startService();
    t.after(() => server.stop());
    const env = { IPPOOL_SERVER: server.url };
    assert.match(await refused(['release', '172.16.0.999'], 2, env), /"172\.16\.0\.999"/);
    assert.match(await refused(['allocate', '--ip', 'x'], 2, env), /ip/);
    assert.match(await refused(['allocate', '--vm', 'a b'], 2, env), /vm_id/);
  });
});

describe('an error with --json', () => {
  it("with --json, an error is one JSON object on stderr, with the API's error code", async (t) => {
    const server = await startService();
    t.after(() => server.stop());
    const lines: readonly [line: string, exit: number, code: string][] = [
      ['network delete none --json', 1, 'network_not_found'],
      ['--json release 172.16.0.9', 1, 'allocation_not_found'],
      ['list -o json --limit none', 2, 'usage'],
      ['lst --json', 2, 'usage'],
      ['list --json --server http://127.0.0.1:2', 3, 'unreachable'],
    ];
    for (const [line, exit, expected] of lines) {
      const { code, stdout, stderr } = await ippool(line.split(' '), { env: { IPPOOL_SERVER: server.url } });
      const body = JSON.parse(stderr) as { error: string; code: string };
      assert.deepEqual([code, body.code, typeof body.error], [exit, expected, 'string'], line);
      assert.match(stdout, /^$|"(deleted|released)": \[\]/, line);
    }
  });
});
