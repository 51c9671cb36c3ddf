import { existsSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { alsoTestedIn } from '../../test/runner/changes.ts';
import { filesOf, needsOnlyNode, type Tier } from '../../test/runner/tiers.ts';

/** These tests compare the whole source with the manual and the conventions, so any change can break them. */
const GENERAL = /^test\/(?:docs\/)?[^/]+$/;

/**
 * Returns the files of `npm test` that test the folders of these paths. An extended test is added if it has changed itself, or if its folder
 * would otherwise go untested.
 */
export function quickTestsOf(root: string, paths: readonly string[]): string[] {
  const filesIn = (tier: Tier) => filesOf(tier, 'quick', [join(root, 'test')]).map((file) => relative(root, file));
  const areas = new Set(paths.filter((path) => /^(?:src|test)\//.test(path)).map((path) => areaOf(root, path)));
  const folders = [...new Set(paths.flatMap(alsoTestedIn))];
  const quick = filesIn('default').filter(
    (file) => GENERAL.test(file) || areas.has(areaOf(root, file)) || folders.some((folder) => file.startsWith(folder)),
  );
  for (const file of quick) areas.delete(areaOf(root, file));
  const extended = filesIn('integration').filter(needsOnlyNode);
  return [...quick, ...extended.filter((file) => paths.includes(file) || areas.has(areaOf(root, file)))];
}

/**
 * Returns the deepest folder of a path that both src/ and test/ have, or else its top folder. For example, `server/http/limits` is
 * an area of its own, whereas src/server/http/routes and test/server/http/networks both belong to `server/http`.
 */
function areaOf(root: string, path: string): string {
  const isMirrored = (folder: string) => ['src', 'test'].every((top) => existsSync(join(root, top, folder)));
  let area = dirname(path.slice(path.indexOf('/') + 1));
  while (area.includes('/') && !isMirrored(area)) area = dirname(area);
  return area;
}
