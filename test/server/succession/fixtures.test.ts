/*
 * fixture-v1 has the two files as version 0.4.0 writes them. Never rewrite them. succession.json belongs to a recovered service that was
 * replaced in turn, and successor.json to an agent that has reached this service.
 */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { Readable } from 'node:stream';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { withDefaults } from '../../../src/features/hypervisors/agent/settings.ts';
import { SuccessorGuard } from '../../../src/features/hypervisors/agent/successor.ts';
import { RANK_HEADER } from '../../../src/api/values/succession.ts';
import type { Fetch } from '../../../src/client/fetch.ts';
import { readSuccession } from '../../../src/server/succession/file.ts';

const FOLDER = fileURLToPath(new URL('fixture-v1', import.meta.url));
const RANK = 1_790_000_000_000;

function serviceWithRank(rank: number): Fetch {
  const headers = new Headers({ [RANK_HEADER]: String(rank) });
  const response = { ok: true, status: 200, statusText: 'OK', headers, text: () => Promise.resolve('') };
  return () => Promise.resolve({ ...response, body: Readable.from([]) });
}

describe('the files of version 1', () => {
  it('succession.json, which records which server replaced which in a disaster recovery, is still read correctly in format version 1', () => {
    const { ca = '', ...rest } = readSuccession(FOLDER);
    assert.equal(new X509Certificate(ca).ca, true);
    assert.deepEqual(rest, {
      own: { recovered_at: RANK, rank: RANK, replaced: ['https://10.1.0.11:8080'] },
      successor: { url: 'https://10.1.0.13:8080', recovered_at: 1_795_000_000_000, rank: 1_795_000_000_000 },
      candidates: ['https://10.1.0.13:8080', 'https://[fd00::14]:8080'],
    });
  });

  it('a saved disaster recovery record (succession.json) in format version 1 keeps an agent from using the replaced server', async () => {
    const server = 'https://hv2:8080';
    const settings = withDefaults({ server, host: 'hv3', state_dir: FOLDER, bindings: [{ dnsmasq: FOLDER }] });
    const { ca } = readSuccession(FOLDER);
    const ask = (rank: number) =>
      new SuccessorGuard(settings, ca, serviceWithRank(rank)).fetch(server, { method: 'GET', headers: {} });
    await assert.rejects(ask(RANK - 1), /a recovered service has replaced this one/);
    assert.equal((await ask(RANK)).status, 200);
  });
});
