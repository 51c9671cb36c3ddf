import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { cached } from '../support/programs/cache.ts';
import { missingProgram } from '../support/programs/tools.ts';
import { startServer } from '../support/server.ts';

const program = (url: string) => `
  import createClient from 'openapi-fetch';
  import type { components, paths } from './api.js';

  const client = createClient<paths>({ baseUrl: '${url}' });
  const body: components['schemas']['AllocateRequest'] = { vm_id: 'web', hostname: null };
  const allocation: components['schemas']['Allocation'] | undefined = (await client.POST('/api/v1/ip/allocate', { body })).data;
  const release = () => client.DELETE('/api/v1/ip/release/{vm_id}', { params: { path: { vm_id: 'web' } } });
  console.log(allocation?.ip, (await release()).data?.ip, (await release()).error?.code);

  // @ts-expect-error: a network may have no gateway
  const gateway: string = allocation!.gateway;
  // @ts-expect-error: vm_id is required
  const incomplete: components['schemas']['AllocateRequest'] = {};`;

describe('a client that openapi-typescript generates', { skip: missingProgram(() => cached('generators')) }, () => {
  for (const document of ['openapi.json', 'openapi-hook.json']) {
    it(`compiles, allocates, and releases: ${document}`, async (t) => {
      const cwd = mkdtempSync(join(tmpdir(), 'generated-'));
      t.after(() => rmSync(cwd, { recursive: true }));
      const server = await startServer({ args: ['--memory', '--network', '10.0.0.0/24'] });
      t.after(() => server.stop());
      const node = (...args: string[]) => {
        const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd, encoding: 'utf8' });
        assert.equal(status, 0, stdout + stderr);
        return stdout;
      };
      symlinkSync(join(cached('generators'), 'node_modules'), join(cwd, 'node_modules'));
      writeFileSync(join(cwd, document), await (await fetch(`${server.url}/api/v1/${document}`)).text());
      writeFileSync(join(cwd, 'package.json'), '{"type":"module"}');
      writeFileSync(join(cwd, 'main.ts'), program(server.url));

      node('node_modules/.bin/openapi-typescript', document, '--output', 'api.ts');
      node('node_modules/.bin/tsc', ...'--strict --skipLibCheck --module nodenext --target es2022 main.ts'.split(' '));
      assert.equal(node('main.js'), '10.0.0.2 10.0.0.2 allocation_not_found\n');
    });
  }
});
