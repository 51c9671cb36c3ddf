import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fromCondaForge } from './conda.ts';
import { libraries } from './libraries.ts';
import { unpacked } from './debian.ts';
import { missingProgram, missingTools } from './tools.ts';

const INSTALLED = '/usr/lib/postgresql';
/** Packages of Debian 12, with dependencies that may be missing. */
const PACKAGES = [
  ...['postgresql-15', 'postgresql-client-15', 'libpq5', 'libicu72', 'libxml2', 'libldap-2.5-0', 'libsasl2-2'],
  ...['libgssapi-krb5-2', 'libkrb5-3', 'libk5crypto3', 'libkrb5support0', 'libkeyutils1'],
];

/** The supported versions besides 15, which Debian 12 has. */
export const POSTGRES_VERSIONS: Readonly<Record<string, string>> = {
  13: '13.23',
  14: '14.23',
  16: '16.14',
  17: '17.10',
  18: '18.6',
};

/** Downloads the major version that POSTGRES_VERSION names, if it is set. @returns the folder with bin, lib, and share */
export function requestedPostgres(): string | undefined {
  const major = process.env.POSTGRES_VERSION;
  if (major === undefined) return undefined;
  const version = POSTGRES_VERSIONS[major];
  if (version === undefined)
    throw new Error(`PostgreSQL ${major} is not one of ${Object.keys(POSTGRES_VERSIONS).join(', ')}`);
  return fromCondaForge('postgresql', version);
}

/** The requested version, the newest installed one, or that of Debian. Downloads are copied to a folder that its user can read. */
export function postgresPrograms(folder: string): { readonly bin: string; readonly env: NodeJS.ProcessEnv } {
  const root = join(folder, 'postgres-programs');
  const requested = requestedPostgres();
  if (requested !== undefined) {
    execFileSync('cp', ['--archive', requested, root]);
    return { bin: join(root, 'bin'), env: {} };
  }
  const versions = existsSync(INSTALLED) ? readdirSync(INSTALLED).sort((a, b) => Number(b) - Number(a)) : [];
  for (const version of versions) {
    const bin = join(INSTALLED, version, 'bin');
    if (['initdb', 'postgres', 'psql', 'pgbench'].every((name) => existsSync(join(bin, name)))) return { bin, env: {} };
  }
  cpSync(join(unpacked(PACKAGES), 'usr'), join(root, 'usr'), { recursive: true, verbatimSymlinks: true });
  return { bin: join(root, 'usr/lib/postgresql/15/bin'), env: libraries(root) };
}

/**
 * For the `skip` of a test that needs PostgreSQL: what to install, or false when nothing is missing.
 *
 * @throws Error with the same text when CI is set: no test is skipped there
 */
export function missingPostgres(): string | false {
  const missing = missingTools({ setpriv: 'util-linux', unshare: 'util-linux' });
  if (missing !== false || requestedPostgres() !== undefined || existsSync(INSTALLED)) return missing;
  return missingProgram(
    () => unpacked(PACKAGES),
    'PostgreSQL missing: apt-get install --no-install-recommends postgresql',
  );
}
