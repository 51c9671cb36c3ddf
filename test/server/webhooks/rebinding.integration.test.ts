import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

describe('a webhook', () => {
  const isRoot = process.getuid?.() === 0;
  it('DNS rebinding cannot make a webhook connect to a forbidden IP address', { skip: !isRoot }, async (t) => {
    const dir = mkdtempSync(join(tmpdir(), 'ippool-hosts-'));
    t.after(() => rmSync(dir, { recursive: true }));
    const script = fileURLToPath(new URL('rebinding.ts', import.meta.url));
    // Without a network but its own loopback, and with a hosts file of its own.
    const run = `ip link set lo up && ip addr add 11.0.0.2/32 dev lo && touch ${dir}/hosts && mount --bind ${dir}/hosts /etc/hosts && exec "$0" --import tsx ${script} ${dir}/hosts`;
    const { stdout } = await promisify(execFile)('unshare', ['--mount', '--net', 'sh', '-c', run, process.execPath]);
    const { refused, tried, received, own } = JSON.parse(stdout) as Record<'refused' | 'tried' | 'received', number> & {
      own: string;
    };
    assert.match(own, /11\.0\.0\.2 is this machine/);
    assert.ok(refused > 10 && tried > 10, `${stdout}: the name had both addresses`);
    assert.equal(received, 0);
  });

  it(
    "a webhook may not reach this machine's public addresses on a link without a carrier",
    { skip: !isRoot },
    async () => {
      const target = new URL('../../../src/server/webhooks/target.ts', import.meta.url).href;
      const script = `import { Targets } from '${target}';
      for (const ip of ['11.0.0.2', '11.0.0.3']) console.log(new Targets([]).refusal(ip, ip));`;
      const run = `ip link add idle up type veth peer name peer && ip addr add 11.0.0.2/24 dev idle && exec "$0" --import tsx --input-type=module -e "$1"`;
      const { stdout } = await promisify(execFile)('unshare', ['--net', 'sh', '-c', run, process.execPath, script]);
      assert.match(stdout, /^11\.0\.0\.2 is this machine.*\nundefined\n$/);
    },
  );
});
