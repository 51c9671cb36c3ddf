import { mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { build, type Plugin, transform } from 'esbuild';
import { TEXT_EXTENSIONS } from './text-files.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const COMPILATION = { target: 'node26', keepNames: true, sourcesContent: false } as const;

const programs = new Map<string, Promise<string[]>>();

/**
 * Compiles TypeScript programs into a few files that Node runs without tsx. A bundle starts faster than the sources.
 *
 * Each module keeps its own `import.meta.url`, and modules that several programs import are still loaded only once.
 * A bundle cannot import a TypeScript file whose name it computes. Run it with `--enable-source-maps`.
 *
 * @param entries the path of each program, by the name that it gets: `folder/NAME.mjs`
 */
export async function bundle(entries: Record<string, string>, folder: string): Promise<void> {
  await build({
    ...COMPILATION,
    absWorkingDir: ROOT,
    entryPoints: entries,
    outdir: folder,
    outExtension: { '.js': '.mjs' },
    bundle: true,
    splitting: true,
    treeShaking: false,
    format: 'esm',
    platform: 'node',
    packages: 'external',
    loader: Object.fromEntries(TEXT_EXTENSIONS.map((extension) => [extension, 'text'])),
    sourcemap: 'linked',
    plugins: [inPlace()],
    logLevel: 'silent',
  });
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
}

/**
 * Bundles one program into a temporary folder, once for each process.
 *
 * @returns the arguments with which `node` runs it
 */
export function compiled(program: string): Promise<string[]> {
  const args = programs.get(program) ?? compile(program);
  programs.set(program, args);
  return args;
}

async function compile(main: string): Promise<string[]> {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-bundle-'));
  process.on('exit', () => rmSync(folder, { recursive: true }));
  await bundle({ main }, folder);
  return ['--enable-source-maps', join(folder, 'main.mjs')];
}

/** Makes the modules behave as they do in their own folders. */
function inPlace(): Plugin {
  return {
    name: 'in place',
    setup(build) {
      build.onResolve({ filter: /^\..*\.[cm]?js$/ }, ({ path, resolveDir }) => ({
        path: pathToFileURL(join(resolveDir, path)).href,
        external: true,
      }));
      build.onLoad({ filter: /\.ts$/ }, async ({ path }) => {
        const url = pathToFileURL(path).href;
        const source = readFileSync(path, 'utf8');
        if (!source.includes('import.meta')) return { contents: source, loader: 'ts' };
        const define = { 'import.meta.url': JSON.stringify(url), 'import.meta.dirname': JSON.stringify(dirname(path)) };
        const options = { ...COMPILATION, loader: 'ts', sourcefile: path, sourcemap: 'inline', define } as const;
        return { contents: (await transform(source, { ...options, keepNames: false })).code };
      });
    },
  };
}
