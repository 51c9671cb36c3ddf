// Runs the `sh` blocks of each page, in order, against a new server. guide-script.ts describes the notation.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { missingTools } from '../support/programs/tools.ts';
import { scriptOf } from './guide-script.ts';
import { openTerminal } from './terminal.ts';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const PAGES = [
  'README.md',
  'site/index.md',
  ...['docs/start', 'docs/guides', 'docs/concepts', 'docs/migrate'].flatMap((folder) =>
    readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.md'))
      .map((name) => join(folder, name)),
  ),
];
/** These pages need other programs, and other tests run them. */
const TESTED_ELSEWHERE = [
  'docs/start/sidecar.md',
  'docs/guides/everyday-tasks.md',
  'docs/guides/export.md',
  'docs/guides/microvms.md',
  'docs/guides/netbox-api.md',
  'docs/guides/terraform.md',
];
/** The flags with which a page tells the reader to start the server. */
const SERVER_FLAGS: Readonly<Record<string, readonly string[]>> = { 'docs/guides/ovn.md': ['--ovn'] };
/** Files that a page has the reader fetch from another product. */
const INPUTS: Readonly<Record<string, Readonly<Record<string, unknown>>>> = {
  'docs/migrate/go-ipam.md': {
    'networks.json': [{ id: 'net-123', cidr: '10.0.0.0/16', description: 'Production', tags: null }],
    'allocations.json': [
      { id: 'a1', network_id: 'net-123', ip: '10.0.0.1', hostname: 'web', tags: null, status: 'allocated' },
      { id: 'a2', network_id: 'net-123', ip: '10.0.0.2', end_ip: '10.0.0.6', hostname: '', tags: ['lb'] },
    ],
  },
};

describe('the commands of the manual', { skip: missingTools({ bash: 'bash', curl: 'curl', jq: 'jq' }) }, () => {
  for (const page of PAGES) {
    const script = scriptOf(page);
    if (script.length === 0 || TESTED_ELSEWHERE.includes(page)) continue;

    it(`the commands in ${page} work as written`, async (t) => {
      const terminal = await openTerminal(t, { flags: SERVER_FLAGS[page] });
      for (const [name, value] of Object.entries(INPUTS[page] ?? {})) terminal.write(name, JSON.stringify(value));
      await terminal.follow(script);
    });
  }
});
