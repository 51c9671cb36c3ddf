import { PoolError } from '../errors.ts';
import { setIn } from './environment.ts';
import { readPem } from './setting-parsers.ts';

export const POSTGRES_RULE =
  'must be a URL such as postgresql://ippool@db.example.com/ippool; list several servers as host1:5432,host2:5432';

export function parsePostgres(text: string): string | undefined {
  const [, hosts] = /^postgres(?:ql)?:\/\/(?:[^@/?\s]*@)?([^@/?\s]*)(?:[/?]\S*)?$/.exec(text) ?? [];
  return hosts?.split(',').every((host) => HOST.test(host)) === true ? text : undefined;
}

/** Nothing, a name, an address, or the escaped path of a folder with a Unix socket; and a port. */
const HOST =
  /^(?:\[[\da-f:.]+\]|(?:[\w.-]|%[\da-f]{2})*)(?::\d{1,4}|:[1-5]\d{4}|:6[0-4]\d{3}|:65[0-4]\d\d|:655[0-2]\d|:6553[0-5])?$/i;

/** Parameters that the client takes from the URL only, and the variables in which libpq looks for them, too. */
const VARIABLES = {
  sslmode: 'PGSSLMODE',
  sslrootcert: 'PGSSLROOTCERT',
  sslcert: 'PGSSLCERT',
  sslkey: 'PGSSLKEY',
} as const;
const MODES: readonly string[] = ['disable', 'require', 'verify-ca', 'verify-full'];

/**
 * A URL with what the environment adds about TLS, in the meaning that libpq gives it.
 *
 * @param url as {@link parsePostgres} accepts it
 * @throws PoolError `usage` for a mode or a file with which no connection is possible
 */
export function completedUrl(url: string, env: NodeJS.ProcessEnv): string {
  const given = new URLSearchParams(url.split(/\?(.*)/s)[1]);
  const added = new URLSearchParams();
  for (const [name, variable] of Object.entries(VARIABLES)) {
    const inUrl = given.get(name);
    const value = inUrl ?? setIn(env, variable);
    if (value === undefined) continue;
    const source = inUrl === null ? variable : `--postgres: ${name}`;
    const refuse = (rule: string) =>
      new PoolError('usage', `${source} ${JSON.stringify(value)} ${rule}`, { field: 'postgres' });
    if (name !== 'sslmode' && readPem(value) === undefined) throw refuse('must be a readable file in PEM format');
    if (name === 'sslmode' && !MODES.includes(value)) throw refuse(`must be one of ${MODES.join(', ')}`);
    if (inUrl !== null) continue;
    given.set(name, value);
    added.set(name, value);
  }
  const mode = given.get('sslmode');
  if (mode === 'verify-ca' && !given.has('sslrootcert')) {
    const rule = "requires sslrootcert, a file with the CA that signed the server's certificate";
    throw new PoolError('usage', `--postgres: sslmode verify-ca ${rule}`, { field: 'postgres' });
  }
  // Otherwise, the client takes the weaker modes for verify-full.
  if (mode === 'require' || mode === 'verify-ca') added.set('uselibpqcompat', 'true');
  return added.size === 0 ? url : `${url}${url.includes('?') ? '&' : '?'}${added.toString()}`;
}

/**
 * The URL in DATABASE_URL, where platforms put it. Alone, it names the database of any program: a node that took it would create
 * its tables there, and begin without the addresses in its folder. It counts where --postgres-schema says that it is ours.
 */
export function platformUrl(env: NodeJS.ProcessEnv): string | undefined {
  return parsePostgres(setIn(env, 'DATABASE_URL') ?? '');
}
