import { cpSync, existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { cached } from './cache.ts';
import { libraries } from './libraries.ts';
import { missingProgram, missingTools } from './tools.ts';

const INSTALLED = '/usr/lib/postgresql';

/** The supported versions besides 15, which Debian 12 has. */
export const POSTGRES_VERSIONS: readonly string[] = ['13', '14', '16', '17', '18'];

/** The folder with bin, lib, and share of the major version that POSTGRES_VERSION names, if it is set. */
function requestedPostgres(): string | undefined {
  const major = process.env.POSTGRES_VERSION;
  if (major === undefined) return undefined;
  if (!POSTGRES_VERSIONS.includes(major)) {
    throw new Error(`POSTGRES_VERSION=${major} is not one of ${POSTGRES_VERSIONS.join(', ')}`);
  }
  return cached(`postgresql-${major}`);
}

/** The folder with the programs of the newest version that is installed on this machine. */
function installedPostgres(): string | undefined {
  const versions = existsSync(INSTALLED) ? readdirSync(INSTALLED).sort((a, b) => Number(b) - Number(a)) : [];
  return versions
    .map((version) => join(INSTALLED, version, 'bin'))
    .find((bin) => ['initdb', 'postgres', 'psql', 'pgbench'].every((name) => existsSync(join(bin, name))));
}

/** The requested version, the newest installed one, or that of Debian, which is copied to a folder that its user can read. */
export function postgresPrograms(folder: string): { readonly bin: string; readonly env: NodeJS.ProcessEnv } {
  const requested = requestedPostgres();
  if (requested !== undefined) return { bin: join(requested, 'bin'), env: {} };

  const bin = installedPostgres();
  if (bin !== undefined) return { bin, env: {} };

  const root = join(folder, 'postgres-programs');
  cpSync(join(cached('postgresql'), 'usr'), join(root, 'usr'), { recursive: true, verbatimSymlinks: true });
  return { bin: join(root, 'usr/lib/postgresql/15/bin'), env: libraries(root) };
}

/**
 * For the `skip` of a test that needs PostgreSQL: what to install, or false when nothing is missing.
 *
 * @throws Error with the same text when CI is set: no test is skipped there
 */
export function missingPostgres(): string | false {
  return (
    missingTools({ setpriv: 'util-linux', unshare: 'util-linux' }) ||
    missingProgram(() => requestedPostgres() ?? installedPostgres() ?? cached('postgresql'))
  );
}
