import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { anchor } from '../../scripts/docs/markdown.ts';

/** A page of the manual, with an optional section: `docs/a.md#a-heading`, or `"A heading" in docs/a.md`. */
const REFERENCE = /(?:"(?<heading>[^"\n]+)" in )?\b(?<page>docs\/[\w/-]+\.md)\b(?:#(?<fragment>[\w-]+))?/g;

/** The anchors of the headings in the text of a page. */
export function anchorsIn(text: string): string[] {
  const prose = text.replaceAll(/^```[^]*?^```$/gm, '');
  return Array.from(prose.matchAll(/^#{1,6} (.+)$/gm), ([, heading = '']) => anchor(heading));
}

/**
 * Finds the references in some folders to a page or a section that the manual does not have.
 *
 * @param root a checkout, or an installed package
 * @throws Error if the folders name no page at all, because the check would then prove nothing
 */
export function brokenReferences(root: string, folders: readonly string[]): string[] {
  const read = (path: string) => readFileSync(join(root, path), 'utf8');
  // The build continues a long string on the next line.
  const unwrapped = (path: string) => read(path).replaceAll('\\\n', '');
  const references = folders
    .flatMap((folder) =>
      readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name)),
    )
    .filter((file) => !file.includes('/.cache/') && statSync(join(root, file)).isFile())
    .flatMap((file) => Array.from(unwrapped(file).matchAll(REFERENCE), (match) => ({ file, match })));
  if (references.length === 0) throw new Error(`No file in ${folders.join(' or ')} names a page of the manual`);

  const exists = ({ page = '', heading, fragment }: Partial<Record<string, string>> = {}) => {
    const section = heading === undefined ? fragment : anchor(heading);
    return existsSync(join(root, page)) && (section === undefined || anchorsIn(read(page)).includes(section));
  };
  return references.filter(({ match }) => !exists(match.groups)).map(({ file, match }) => `${file}: ${match[0]}`);
}
