import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { startServer } from './server.ts';

/** The code that a process of the built program has loaded. */
export interface Loaded {
  readonly files: readonly string[];
  readonly bytes: number;
  /** What the files were compiled from, relative to src/. */
  readonly sources: readonly string[];
  readonly packages: readonly string[];
  /** The packages in CommonJS whose code has run. */
  readonly started: readonly string[];
  /** Such as `node:http`. */
  readonly builtins: readonly string[];
}

interface Script {
  readonly url: string;
  readonly functions: readonly { readonly functionName: string; readonly ranges: readonly { count: number }[] }[];
}

/** Reads V8's coverage report and the source maps. @param run runs one process to its end, with these variables */
export async function loadedBy(run: (env: Record<string, string>) => unknown): Promise<Loaded> {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-loaded-'));
  try {
    await run({ NODE_V8_COVERAGE: folder });
    const [report = ''] = readdirSync(folder);
    const { result } = JSON.parse(readFileSync(join(folder, report), 'utf8')) as { result: Script[] };
    const urls = result.map(({ url }) => url);
    const files = urls.filter((url) => /^file:.*\/dist\/.*\.js$/.test(url)).map((url) => fileURLToPath(url));
    const inputs = files.flatMap(inputsOf);
    const called = result.flatMap(({ functions }) => functions.filter(({ ranges }) => ranges[0]?.count));
    return {
      files,
      bytes: files.reduce((sum, file) => sum + statSync(file).size, 0),
      sources: inputs.flatMap((path) => /^(?:\.\.\/)+src\/(.*)/.exec(path)?.[1] ?? []),
      packages: packagesOf(inputs),
      // esbuild wraps each such file in a function that is named after its path.
      started: packagesOf(called.map(({ functionName }) => functionName)),
      builtins: urls.filter((url) => url.startsWith('node:')),
    };
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** What a server without any optional feature loads up to its first allocation. @param args further flags */
export function loadedByPlainStart(...args: string[]): Promise<Loaded> {
  return loadedBy(async (env) => {
    const server = await startServer({ args: ['--memory', ...args], env });
    try {
      const { status } = await fetch(`${server.url}/api/v1/ip/allocate`, {
        method: 'POST',
        headers: { 'content-type': 'application/json', connection: 'close' },
        body: '{"vm_id":"vm-1"}',
      });
      if (status !== 201) throw new Error(`The first allocation got the status ${status}`);
    } finally {
      await server.stop();
    }
  });
}

function packagesOf(paths: readonly string[]): string[] {
  return [...new Set(paths.flatMap((path) => /^[^:]*node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(path)?.[1] ?? []))].sort();
}

function inputsOf(file: string): string[] {
  return (JSON.parse(readFileSync(`${file}.map`, 'utf8')) as { sources: string[] }).sources;
}
