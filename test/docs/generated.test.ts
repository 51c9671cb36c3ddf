import assert from 'node:assert/strict';
import { existsSync, readdirSync } from 'node:fs';
import { describe, it } from 'node:test';
import { EXAMPLES, requestOf } from '../../scripts/docs/api-examples.ts';
import { GENERATED_FOLDERS, generatedPages } from '../../scripts/docs/pages.ts';
import { start } from '../../src/server/wiring/compose.ts';
import { loadConfig } from '../../src/config/load.ts';
import { pageText } from '../support/page.ts';

const ROOT = new URL('../../', import.meta.url);

describe('the generated reference', () => {
  it("the manual's generated reference pages are up to date with the code", async () => {
    const pages = await generatedPages();
    const changed = [...pages.keys()].filter(
      (path) => !existsSync(new URL(path, ROOT)) || pageText(path) !== pages.get(path),
    );
    const leftOver = GENERATED_FOLDERS.flatMap((folder) =>
      readdirSync(new URL(folder, ROOT)).map((name) => folder + name),
    ).filter((path) => !pages.has(path));
    const outdated = [...changed, ...leftOver];
    assert.ok(outdated.length === 0, `Out of date: ${outdated.join(', ')}. Run \`npm run docs\`.`);
  });

  it('the API examples in the generated reference succeed without a warning', async (t) => {
    const config = loadConfig({ memory: true, port: '0', 'log-level': 'error' }, undefined, {});
    const service = await start(config, (error) => assert.fail(error));
    t.after(() => service.stop());
    for (const example of EXAMPLES) {
      const { method, path } = requestOf(example);
      const response = await fetch(service.url + path, {
        method,
        headers: { 'Content-Type': 'application/json' },
        body: example.body ? JSON.stringify(example.body) : null,
      });
      const text = `${method} ${path}: ${await response.text()}`;
      assert.ok(response.ok, text);
      assert.equal(response.headers.get('Warning'), null, text);
    }
  });
});
