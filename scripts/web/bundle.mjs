// @ts-check
// Makes the files that browsers get: a script, what it loads on demand, a style sheet, the page, and its icon.
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild';

const FOLDER = fileURLToPath(new URL('../../src/web/', import.meta.url));
/** V8 compiles such a script while it arrives, instead of each function when the page waits for it: https://v8.dev/blog/explicit-compile-hints */
const COMPILE_HINT = '//# allFunctionsCalledOnLoad\n';

/** @returns the module that replaces files.ts, and what esbuild has read for it */
export async function bundleConsole() {
  const { outputFiles, metafile } = await build({
    absWorkingDir: fileURLToPath(new URL('../..', import.meta.url)),
    entryPoints: ['main.tsx', 'style.css'].map((file) => ({ in: FOLDER + file, out: 'console' })),
    outdir: '/',
    bundle: true,
    write: false,
    minify: true,
    charset: 'utf8',
    metafile: true,
    format: 'esm',
    splitting: true,
    // A page that was opened before an update must not get a part of another version.
    chunkNames: 'console.[name].[hash]',
    target: 'es2024',
    jsx: 'automatic',
    jsxImportSource: 'preact',
    legalComments: 'none',
    // The client loads it for Unix sockets only.
    external: ['*/node-fetch.ts'],
    alias: { 'csv-parse/sync': 'csv-parse/browser/esm/sync' },
    tsconfigRaw: {},
    logLevel: 'warning',
  });
  const imported = importsOfScript(metafile);
  // Otherwise, a browser would learn of them only from the script.
  const preloads = imported.map((path) => `<link rel="modulepreload" href=".${path}" />`).join('');
  const page = readFileSync(`${FOLDER}index.html`, 'utf8').replace('</head>', `${preloads}</head>`);
  const files = [
    fileOf('/', 'text/html; charset=utf-8', page),
    // For an icon in SVG, a browser builds a whole document, on the thread that draws the page.
    fileOf('/console.png', 'image/png', readFileSync(`${FOLDER}icon.png`)),
    ...outputFiles.map(({ path, text }) => {
      const type = path.endsWith('.css') ? 'css' : 'javascript';
      const isFirst = path === '/console.js' || imported.includes(path);
      return fileOf(path, `text/${type}; charset=utf-8`, isFirst ? COMPILE_HINT + text : text);
    }),
  ];
  return { source: `export const FILES = ${JSON.stringify(files)};`, inputs: Object.keys(metafile.inputs) };
}

/** The files without which the script does not begin: what it shares with those that it loads on demand. @param {import('esbuild').Metafile} metafile */
function importsOfScript({ outputs }) {
  const imports = Object.values(outputs).find(({ entryPoint }) => entryPoint === 'src/web/main.tsx')?.imports ?? [];
  return imports.filter(({ kind }) => kind === 'import-statement').map(({ path }) => `/${basename(path)}`);
}

/** @param {string} path @param {string} type @param {Uint8Array | string} content */
function fileOf(path, type, content) {
  const etag = `"${createHash('sha256').update(content).digest('base64url').slice(0, 22)}"`;
  return { path, type, etag, gzip: gzipSync(content, { level: 9, memLevel: 7 }).toString('base64') };
}
