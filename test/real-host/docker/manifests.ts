import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pageText } from '../../support/page.ts';

/** The devDependencies that scripts/build.mjs needs, and esbuild's binaries. */
const BUILD_TOOL = /^(?:node_modules\/)?(?:esbuild|@esbuild\/[^/]+|preact|uplot)$/;

/**
 * Creates a folder with a package.json and a lock file that lack the tools for tests, and returns its path. The Dockerfile builds the
 * same image from them, and saves the installation of several hundred packages.
 */
export function makeLeanManifests(folder: string): string {
  const manifest = JSON.parse(pageText('package.json'));
  const tools = Object.entries(manifest.devDependencies).filter(([name]) => BUILD_TOOL.test(name));
  manifest.devDependencies = Object.fromEntries(tools);

  const lock = JSON.parse(pageText('package-lock.json'));
  lock.packages[''].devDependencies = manifest.devDependencies;
  const needed = Object.entries(lock.packages).filter(([path, { dev }]) => !dev || BUILD_TOOL.test(path));
  lock.packages = Object.fromEntries(needed);

  mkdirSync(folder);
  writeFileSync(join(folder, 'package.json'), JSON.stringify(manifest));
  writeFileSync(join(folder, 'package-lock.json'), JSON.stringify(lock));
  return folder;
}
