import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { MarkdownEnv, MarkdownRenderer } from 'vitepress';
import { anchorsIn } from '../../test/docs/references.ts';
import { PAGES, ROOT, textOf } from './pages.ts';

/** Fails the build on a broken link. Links to source files lead to `sourceUrl`, or become plain text without it. */
export function resolveLinks(md: MarkdownRenderer, sourceUrl: string | undefined): void {
  md.core.ruler.after('inline', 'resolve-links', ({ tokens, env }) => {
    const { relativePath: page } = env as MarkdownEnv;
    const inline = tokens.flatMap(({ children }) => children ?? []);
    for (const [index, token] of inline.entries()) {
      const href = token.attrGet('href');
      if (href === null || /^[a-z]+:/.test(href)) continue;
      const target = checkedTarget(page, href);
      if (PAGES.includes(target)) continue;
      if (sourceUrl) {
        token.attrSet('href', `${sourceUrl}/${target}`);
        continue;
      }
      const end = inline.slice(index).find(({ type }) => type === 'link_close');
      Object.assign(token, { type: 'span_open', tag: 'span', attrs: [['title', target]] });
      if (end) Object.assign(end, { type: 'span_close', tag: 'span' });
    }
  });
}

function checkedTarget(page: string, href: string): string {
  const [path, fragment] = decodeURI(href).split('#');
  // The home page is published outside its own folder, so its links begin at the root.
  const target = path ? join(path.startsWith('/') ? '.' : dirname(page), path) : page;
  if (!existsSync(join(ROOT, target))) throw new Error(`${page} links to ${href}, which does not exist`);
  if (fragment && !anchorsIn(textOf(target)).includes(fragment)) {
    throw new Error(`${page} links to ${href}, but ${target} has no such heading`);
  }
  return target;
}

/** Keeps Vue from evaluating `{{ … }}` in inline code. */
export function keepCodeLiteral(md: MarkdownRenderer): void {
  md.renderer.rules.code_inline = (tokens, index) =>
    `<code v-pre>${md.utils.escapeHtml(tokens[index]?.content ?? '')}</code>`;
}
