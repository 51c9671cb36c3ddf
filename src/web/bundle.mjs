// @ts-check
// Makes the files that browsers get: a script, what it loads on demand, a style sheet, the page, and its icon.
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild';

const FOLDER = fileURLToPath(new URL('.', import.meta.url));

/** @returns the module that replaces files.ts, and what esbuild has read for it */
export async function bundleConsole() {
  const { outputFiles, metafile } = await build({
    absWorkingDir: fileURLToPath(new URL('../..', import.meta.url)),
    entryPoints: ['main.tsx', 'style.css'].map((file) => ({ in: FOLDER + file, out: 'console' })),
    outdir: '/',
    bundle: true,
    write: false,
    minify: true,
    metafile: true,
    format: 'esm',
    splitting: true,
    chunkNames: 'console.[name]',
    target: 'es2022',
    jsx: 'automatic',
    jsxImportSource: 'preact',
    legalComments: 'none',
    // The client loads it for Unix sockets only.
    external: ['*/node-fetch.ts'],
    tsconfigRaw: {},
    logLevel: 'warning',
  });
  const files = [
    fileOf('/', 'text/html; charset=utf-8', readFileSync(`${FOLDER}index.html`)),
    // For an icon in SVG, a browser builds a whole document, on the thread that draws the page.
    fileOf('/console.png', 'image/png', readFileSync(`${FOLDER}icon.png`)),
    ...outputFiles.map(({ path, contents }) => {
      const type = path.endsWith('.css') ? 'css' : 'javascript';
      return fileOf(path, `text/${type}; charset=utf-8`, contents);
    }),
  ];
  return { source: `export const FILES = ${JSON.stringify(files)};`, inputs: Object.keys(metafile.inputs) };
}

/** @param {string} path @param {string} type @param {Uint8Array} content */
function fileOf(path, type, content) {
  const etag = `"${createHash('sha256').update(content).digest('base64url').slice(0, 22)}"`;
  return { path, type, etag, gzip: gzipSync(content, { level: 9 }).toString('base64') };
}
