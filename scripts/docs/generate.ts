// `npm run docs`: writes the reference pages and config/default.json, which are generated from the code.
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { GENERATED_FOLDERS, generatedPages } from './pages.ts';

const ROOT = new URL('../../', import.meta.url);

const pages = await generatedPages();
for (const folder of GENERATED_FOLDERS) {
  rmSync(new URL(folder, ROOT), { recursive: true, force: true }); // a page may have been renamed
  mkdirSync(new URL(folder, ROOT));
}
for (const [path, text] of pages) writeFileSync(new URL(path, ROOT), text);
