import { dirname, join } from 'node:path';
import type { DefaultTheme } from 'vitepress';
import { PAGES, textOf } from './pages.ts';

interface Section {
  readonly title: string;
  readonly pages: string[];
  readonly collapsed: boolean;
}

/** The sections and their order come from docs/README.md. Pages that it omits are added to them. */
export function sidebar(): DefaultTheme.SidebarItem[] {
  const sections = listedSections();
  const listed = sections.flatMap(({ pages }) => pages);
  const parents = new Map<string, string>();

  for (const page of PAGES.filter((page) => !listed.includes(page) && !page.endsWith('README.md'))) {
    const isSibling = (other: string) => dirname(other) === dirname(page);
    const section = bestOf(sections, ({ pages }) => pages.filter(isSibling).length);
    // A folder without a listed page, such as reference/api, goes below the page that links to it most often.
    const parent = section ? undefined : bestOf(listed, (other) => linksOf(other).filter(isSibling).length);
    if (parent === undefined) (section ?? sections.at(-1))?.pages.push(page);
    else parents.set(page, parent);
  }

  const itemOf = (page: string): DefaultTheme.SidebarItem => {
    const items = PAGES.filter((other) => parents.get(other) === page).map(itemOf);
    const text = /^# (.+)$/m.exec(textOf(page))?.[1]?.replaceAll('`', '') ?? page;
    return { text, link: `/${page}`, ...(items.length > 0 && { items, collapsed: true }) };
  };
  return sections.map(({ title, pages, collapsed }) => ({ text: title, collapsed, items: pages.map(itemOf) }));
}

/** Each heading with a numbered list is an open section, and each row of the table is a collapsed one. */
function listedSections(): Section[] {
  const contents = 'docs/README.md';
  const sectionsOf = (pattern: RegExp, collapsed: boolean) =>
    Array.from(textOf(contents).matchAll(pattern), ([, title = '', links]) => ({
      title,
      pages: linksOf(contents, links),
      collapsed,
    }));
  return [...sectionsOf(/^## (.+)\n\n((?:\d+\. .+\n)+)/gm, false), ...sectionsOf(/^\| (.+?) \| (\[.+) \|$/gm, true)];
}

function linksOf(page: string, text = textOf(page)): string[] {
  return Array.from(text.matchAll(/\]\(([\w./-]+\.md)/g), ([, path = '']) => join(dirname(page), path));
}

/** The item with the highest score above zero. */
function bestOf<T>(items: readonly T[], score: (item: T) => number): T | undefined {
  const scores = items.map(score);
  return items[scores.indexOf(Math.max(1, ...scores))];
}
