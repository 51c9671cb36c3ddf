// Makes mistakes in the sources of the client, in memory, and checks that the compiler reports each of them.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import ts from 'typescript';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

/** Each mistake has a file of its own, so that a single compilation tells them apart. */
const MISTAKES = [
  ['a misspelled route', 'accounts.ts', "'GET /api/v1/accounts'", "'GET /api/v1/acounts'"],
  ['a method that the route does not have', 'webhooks.ts', "'POST /api/v1/webhooks'", "'PUT /api/v1/webhooks'"],
  ['a misspelled path parameter', 'cluster.ts', 'params: { node }', 'params: { nod: node }'],
  ['a path parameter without a value', 'plans.ts', "/rebase', { params: { plan: id } }", "/rebase'"],
  ['a wrong result type', 'tokens.ts', 'Promise<Tenant[]>', 'Promise<Token[]>'],
  ['a wrong type for one of several results', 'addresses.ts', '= {}): Promise<Allocation>', '= {}): Promise<Stats>'],
  ['a result where the response has no body', 'networks.ts', 'Promise<void>', 'Promise<Network>'],
  ['a wrong type for the rows of a page', 'vms.ts', 'Page<ListedVm>', 'Page<DeletedVm[]>'],
  [
    'a wrong type for the items of a streamed list',
    'proposals.ts',
    'AsyncGenerator<Proposal,',
    'AsyncGenerator<Policy,',
  ],
  [
    'a wrong type for the messages streamed to an agent',
    'hosts.ts',
    'AsyncGenerator<HostFeedMessage,',
    'AsyncGenerator<Host,',
  ],
] as const;

const CALLER = `
  import type { Client } from './client.ts';
  export async function release(client: Client, options: any): Promise<string[]> {
    // @ts-expect-error With ifExists, there may be no result.
    (await client.ip.release('a', { ifExists: true })).ip;
    const typed: Awaited<ReturnType<Client['ip']['release']>> = await client.ip.release('a');
    return [typed.ip, (await client.ip.release('a', options)).ip, (await client.vms.delete('a', options)).vm_id];
  }`;

/** The requests of docs/start/own-program.md. */
const OWN_PROGRAM = `
  import type { Client, DualAllocation } from './client.ts';
  export async function start(client: Client): Promise<string[]> {
    // @ts-expect-error Without networks, the response has no addresses.
    (await client.ip.allocate({ vm_id: 'web1' })).addresses;
    const saved: DualAllocation = await client.ip.allocate({ vm_id: 'web1', host: 'hv1', networks: ['default'], take_over: false });
    await client.reconcile({ host: 'hv1', complete: true, allow_empty: true, dry_run: false, live: [{ ...saved, running: true }] });
    await client.offer({ host: 'hv1', complete: true, allocations: [saved] });
    return saved.addresses.map(({ ip }) => ip);
  }`;

const pathOf = (file: string) => join(ROOT, 'src/client', file);

function programWithMistakes(): ts.Program {
  const texts = new Map([
    [pathOf('caller.ts'), CALLER],
    [pathOf('own-program.ts'), OWN_PROGRAM],
  ]);
  for (const [, file, right, wrong] of MISTAKES) {
    const text = readFileSync(pathOf(file), 'utf8');
    assert.ok(text.includes(right), `${file} no longer contains ${right}`);
    texts.set(pathOf(file), text.replace(right, wrong));
  }
  const { compilerOptions } = JSON.parse(readFileSync(join(ROOT, 'tsconfig.json'), 'utf8')) as {
    compilerOptions: object;
  };
  const { options } = ts.convertCompilerOptionsFromJson(compilerOptions, ROOT);
  const host = ts.createCompilerHost(options);
  host.readFile = (path) => texts.get(path) ?? ts.sys.readFile(path);
  return ts.createProgram([pathOf('caller.ts'), pathOf('own-program.ts')], options, host);
}

describe('the compiler', () => {
  let program: ts.Program;
  before(() => {
    program = programWithMistakes();
  });
  const errorsIn = (file: string) =>
    program
      .getSemanticDiagnostics(program.getSourceFile(pathOf(file)))
      .map(({ messageText }) => ts.flattenDiagnosticMessageText(messageText, '\n'));

  it('the type-checking test of the API client reports no errors for a module into which it has injected no mistake', () =>
    assert.deepEqual(errorsIn('providers.ts'), []));

  it('a release has a result unless its options have ifExists, also if their type is any', () =>
    assert.deepEqual(errorsIn('caller.ts'), []));

  it('an allocation has the field addresses if its request names networks', () =>
    assert.deepEqual(errorsIn('own-program.ts'), []));

  for (const [mistake, file] of MISTAKES) {
    it(`the TypeScript compiler rejects API client code that contains ${mistake}`, () =>
      assert.notDeepEqual(errorsIn(file), []));
  }

  it('the TypeScript error for a misspelled route in the API client names that route', () =>
    assert.match(errorsIn('accounts.ts').join('\n'), /acounts/));
});
