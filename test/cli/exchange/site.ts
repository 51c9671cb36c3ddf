import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client } from '../../../src/client/client.ts';
import { ippool, startService } from '../in-process.ts';

/** A new service with the network 10.6.0.0/24, whose gateway is 10.6.0.1, and a folder for files. */
export async function startSite(t: { after: (hook: () => Promise<void>) => unknown }) {
  const dir = mkdtempSync(join(tmpdir(), 'ippool-files-'));
  const server = await startService({ memory: true, network: '10.6.0.0/24' });
  t.after(async () => {
    rmSync(dir, { recursive: true });
    await server.stop();
  });
  const client = new Client({ server: server.url });
  const write = (content: string | Buffer) => {
    writeFileSync(join(dir, 'file'), content);
    return join(dir, 'file');
  };
  const run = (...words: string[]) => ippool([...words, '--server', server.url]);
  const tryImport = (content: string | Buffer, ...flags: string[]) => run('import', write(content), ...flags);
  const summary = (item: object, fields: string[]) =>
    fields
      .map((field) => String((item as Record<string, unknown>)[field] ?? ''))
      .filter((text) => text !== '')
      .join(' ');
  return {
    url: server.url,
    client,
    write,
    run,
    tryImport,
    /** Imports a file that must be accepted. Returns all output. */
    import: async (content: string | Buffer, ...flags: string[]) => {
      const { code, stdout, stderr } = await tryImport(content, ...flags);
      assert.equal(code, 0, stderr);
      return stderr + stdout;
    },
    /** Releases all addresses, and removes the networks that were added. */
    clear: async () => {
      const ids: string[] = [];
      for await (const { id } of client.allocations.list({})) ids.push(id);
      for (const id of ids) await client.allocations.release(id);
      for (const { id } of await client.networks.list()) if (id !== 'default') await client.networks.remove(id);
    },
    /** Each allocation as its address, followed by those of the fields that are set. */
    held: async (...fields: string[]) => {
      const all: string[] = [];
      for await (const allocation of client.allocations.list({})) all.push(summary(allocation, ['ip', ...fields]));
      return all.sort();
    },
    /** The same for the networks and containers that were added. */
    added: async (...fields: string[]) =>
      (await client.networks.tree())
        .filter(({ id }) => id !== 'default')
        .map((network) => summary(network, ['cidr', ...fields]))
        .sort(),
  };
}
