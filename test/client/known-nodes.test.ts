import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { type KnownNode, mergeNodes, preferredUrls } from '../../src/client/known-nodes.ts';
import { readNodes, saveNodes } from '../../src/client/nodes-file.ts';

const [A, B, C, PROXY, LOCAL] = ['a', 'b', 'c', 'proxy', '127.0.0.1'].map((name) => `https://${name}:8080`);
const THREE: KnownNode[] = Object.entries({ a: A, b: B, c: C }).map(([name, url]) => ({ name, urls: [url] }));
const given = (...urls: string[]): KnownNode[] => urls.map((url) => ({ urls: [url] }));

/** The preferred URLs after an answer of the first node in `nodes`, which was reached at `used`. */
function after(known: KnownNode[], used: string, nodes: Record<string, string[]>, is_complete = true): string[] {
  const listed = Object.entries(nodes).map(([name, urls], index) => ({ name, urls, is_self: index === 0 }));
  return preferredUrls(mergeNodes(known, { nodes: listed, is_complete }, used));
}

describe('the nodes that a client knows', () => {
  it("given one node's URL, a client learns the URLs of the other cluster nodes, except those that use plain http", () => {
    assert.deepEqual(after(given(A), A, { a: [A], b: [B], c: [C], d: ['http://d:8080'] }), [A, B, C]);
  });

  it("a client's node list keeps a member that is down, and drops a member that is removed", () => {
    assert.deepEqual(after(THREE, B, { b: [B], a: [], c: [C] }), [A, B, C]);
    assert.deepEqual(after(THREE, B, { b: [B], c: [C] }), [B, C]);
  });

  it('a client keeps a known cluster node in its list if the server sends an incomplete member list without that node', () => {
    assert.deepEqual(after(THREE, B, { b: [B] }, false), [A, B, C]);
  });

  it("a client forgets the rest of a cluster's nodes if the node that it contacts has become a standalone server", () => {
    assert.deepEqual(after(THREE, B, { '': [B] }), [B]);
  });

  it("when a client updates its list of cluster nodes, it keeps a configured URL that belongs to no node, such as a proxy's", () => {
    assert.deepEqual(after(given(PROXY), PROXY, {}), [PROXY]);
    assert.deepEqual(after(given(PROXY, A), A, { a: [A], b: [B] }), [PROXY, A, B]);
  });

  it('when a client refreshes its list of cluster nodes, it keeps using its current URL for a node that has several URLs', () => {
    assert.deepEqual(after(THREE, A, { a: [A], b: [PROXY, B], c: ['https://new:8080'] }), [A, B, 'https://new:8080']);
    assert.deepEqual(after([{ name: 'a', urls: [LOCAL, A] }, THREE[1]], B, { b: [B], a: [A] }), [LOCAL, B]);
  });
});

describe('the file with the nodes', () => {
  const pathFor = (t: TestContext) => {
    const folder = mkdtempSync(join(tmpdir(), 'nodes-'));
    t.after(() => rmSync(folder, { recursive: true }));
    return join(folder, 'nodes.json');
  };

  it('a client ignores its saved list of cluster nodes after the configured server URL has changed', (t) => {
    const path = pathFor(t);
    saveNodes(path, [A], THREE);
    assert.deepEqual([readNodes(path, [A]), readNodes(path, [PROXY])], [THREE, given(PROXY)]);
  });

  it('a client can read a saved list of cluster nodes in version 1 of the file format', () => {
    assert.deepEqual(readNodes(fileURLToPath(new URL('fixture-v1/nodes.json', import.meta.url)), [PROXY, A]), [
      { urls: [PROXY] },
      { name: 'a', urls: [LOCAL, A] },
      { name: 'b', urls: [B] },
    ]);
  });

  it('a client deletes its saved list of cluster nodes once the list contains only the URL that the user configured', (t) => {
    const path = pathFor(t);
    saveNodes(path, [A], THREE);
    saveNodes(path, [A], THREE.slice(0, 1));
    assert.equal(existsSync(path), false);
  });

  it('a client ignores its saved list of cluster nodes if the file is damaged or was written by a newer release', (t) => {
    const path = pathFor(t);
    const changes = [{ version: 2 }, { nodes: [] }, { nodes: [null] }, { nodes: [{ urls: [1] }] }, { nodes: 'a' }];
    const texts = changes.map((change) => JSON.stringify({ version: 1, given: [A], nodes: THREE, ...change }));
    for (const text of ['', 'null', ...texts]) {
      writeFileSync(path, text);
      assert.deepEqual(readNodes(path, [A]), given(A), text);
    }
  });
});
