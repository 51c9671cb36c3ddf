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
};

/** The commits of a release and of all later ones, oldest first. */
export function commitsSince(version: keyof typeof RELEASES): string[] {
  return Object.values(RELEASES).slice(Object.keys(RELEASES).indexOf(version));
}
