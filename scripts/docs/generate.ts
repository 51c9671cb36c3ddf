// `npm run docs`: writes the reference pages that are generated from the code.
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { API_FOLDER, generatedPages } from './pages.ts';

const ROOT = new URL('../../', import.meta.url);

const pages = await generatedPages();
rmSync(new URL(API_FOLDER, ROOT), { recursive: true, force: true }); // an area may have been renamed
mkdirSync(new URL(API_FOLDER, ROOT));
for (const [path, text] of pages) writeFileSync(new URL(path, ROOT), text);
