import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { defineConfig } from 'vitepress';
import { anchor } from '../../scripts/docs/markdown.ts';
import { keepCodeLiteral, resolveLinks } from './markdown.ts';
import { ROOT } from './pages.ts';
import { sidebar } from './sidebar.ts';

const icon = readFileSync(join(ROOT, 'src/web/icon.png'), 'base64');

export default defineConfig({
  title: 'ippool',
  description: 'ippool gives every VM its own IP address.',
  head: [['link', { rel: 'icon', href: `data:image/png;base64,${icon}` }]],
  base: process.env.SITE_BASE ?? '/',
  srcDir: ROOT,
  srcExclude: ['!(docs|site)/**/*'],
  outDir: join(ROOT, 'site/dist'),
  cacheDir: join(ROOT, 'site/node_modules/.cache'),
  rewrites: { 'site/index.md': 'index.md' },
  metaChunk: true,
  markdown: {
    // The pages are also read on GitHub, so they get the same anchors, and braces have no special meaning.
    anchor: { slugify: anchor },
    attrs: { disable: true },
    config(md) {
      // Otherwise, parts of IPv6 addresses such as :100: would become pictures.
      md.disable('emoji');
      resolveLinks(md, process.env.SITE_SOURCE_URL);
      keepCodeLiteral(md);
    },
  },
  themeConfig: {
    nav: [
      { text: 'Install', link: '/docs/start/install' },
      { text: 'Troubleshooting', link: '/docs/operate/troubleshooting' },
      { text: 'All pages', link: '/docs/README' },
    ],
    sidebar: sidebar(),
    outline: [2, 3],
    search: {
      provider: 'local',
      options: {
        detailedView: true,
        // Rank the guides above the generated reference and the notes about versions.
        miniSearch: {
          searchOptions: { boostDocument: (id: string) => (/\/(api\/|cli[./]|upgrade\.)/.test(id) ? 0.5 : 1) },
        },
      },
    },
  },
  vite: {
    // The pages are outside this package, so they cannot find its Vue by themselves.
    resolve: { alias: [{ find: /^vue(?=$|\/)/, replacement: join(ROOT, 'site/node_modules/vue') }] },
    // The search index is one large file, which loads at the first search.
    build: { chunkSizeWarningLimit: 2000 },
  },
});
