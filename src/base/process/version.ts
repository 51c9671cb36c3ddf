import packageFile from '../../../package.json' with { type: 'json' };

/** The version in package.json. */
export function packageVersion(): string {
  return packageFile.version;
}

/** The oldest version of Node.js that ippool supports. */
export function oldestNode(): string {
  return packageFile.engines.node.replace(/^>=/, '');
}
