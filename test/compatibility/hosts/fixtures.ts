import { join } from 'node:path';

/** The path of what an old release has left on a host. test/compatibility/README.md describes each fixture. */
export function hostFixture(release: '0.1.0' | '1.2.0', path: string): string {
  return join(import.meta.dirname, `fixture-v${release}`, path);
}
