import { join } from 'node:path';
import { cached } from './cache.ts';

/** The commits of the releases that scripts/test-setup.sh builds, oldest first. */
export const RELEASES = {
  '0.1.0': '568267cc',
  '0.2.0': '8ca1b2e1',
  '0.3.0': '82748a21',
  '0.4.0': 'b32a0571',
  '0.5.0': '14017d7e',
  '0.6.0': '159e2ed3',
  '0.7.0': '752e8ec9',
  '0.8.0': 'c472916e',
  '1.0.0': '7787ef6e',
  '1.1.0': 'f9e94783',
  '1.2.0': '7eebf64a',
};

/** A file or folder in the build of the previous release, such as `config/vm-hook.sh` or `dist/main.js`. */
export function previousRelease(path = ''): string {
  return join(cached('release-7eebf64a'), path);
}

type Version = keyof typeof RELEASES;

/** A release and all later ones, oldest first. */
export function versionsSince(version: Version): Version[] {
  const versions = Object.keys(RELEASES) as Version[];
  return versions.slice(versions.indexOf(version));
}

export function commitsSince(version: Version): string[] {
  return versionsSince(version).map((since) => RELEASES[since]);
}
