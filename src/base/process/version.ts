import packageFile from '../../../package.json' with { type: 'json' };

/** The version in package.json. */
export function packageVersion(): string {
  return packageFile.version;
}

/** The oldest version of Node.js that ippool supports. */
export function oldestNode(): string {
  return packageFile.engines.node.replace(/^>=/, '');
}

/** Compares two versions, such as 26.1.0 and 26. A missing number counts as 0. */
export function isVersionBefore(version: string, minimum: string): boolean {
  const own = version.split('.').map(Number);
  for (const [place, least] of minimum.split('.').map(Number).entries()) {
    const difference = (own[place] ?? 0) - least;
    if (difference !== 0) return difference < 0;
  }
  return false;
}
