import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Finished } from './cli.ts';

/** Reports a lease file with one lease, and lets the service compare it with the pool. @param run runs a command line of ippool */
export async function observeLease(run: (line: string) => Promise<Finished>, ip: string, mac: string): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-leases-'));
  const file = join(folder, 'dnsmasq.leases');
  writeFileSync(file, `0 ${mac} ${ip} laptop *\n`);
  const { code, stderr } = await run(`observe --name dhcp1 ${file}`);
  rmSync(folder, { recursive: true });
  assert.equal(code, 0, stderr);

  await run('drift list');
}
