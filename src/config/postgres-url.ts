import { PoolError } from '../base/errors.ts';
import { setIn, withoutLineEnd } from './environment.ts';
import { readPem } from './input-file.ts';

export const POSTGRES_RULE =
  'must be a URL such as postgresql://ippool@db.example.com/ippool; list several servers as host1:5432,host2:5432';

export function parsePostgres(text: string): string | undefined {
  const [, hosts] = /^postgres(?:ql)?:\/\/(?:[^@/?\s]*@)?([^@/?\s]*)(?:[/?]\S*)?$/.exec(text) ?? [];
  return hosts?.split(',').every((host) => HOST.test(host)) === true ? text : undefined;
}

/** Matches a host with an optional port. The host is empty, a name, an address, or the escaped path of a Unix socket's folder. */
const HOST =
  /^(?:\[[\da-f:.]+\]|(?:[\w.-]|%[\da-f]{2})*)(?::\d{1,4}|:[1-5]\d{4}|:6[0-4]\d{3}|:65[0-4]\d\d|:655[0-2]\d|:6553[0-5])?$/i;

/** `new URL` cannot be used, because it refuses a list of servers. */
export function postgresParametersOf(url: string): URLSearchParams {
  return new URLSearchParams(url.split(/\?(.*)/s)[1]);
}

/** The TLS parameters that our client reads only from the URL, and the environment variables that libpq also reads them from. */
const VARIABLES = {
  sslmode: 'PGSSLMODE',
  sslrootcert: 'PGSSLROOTCERT',
  sslcert: 'PGSSLCERT',
  sslkey: 'PGSSLKEY',
} as const;
const MODES: readonly string[] = ['disable', 'allow', 'prefer', 'require', 'verify-ca', 'verify-full'];
/** Matches a parameter with which libpq would refuse some servers, but which our client ignores. */
const UNSUPPORTED_CHECK =
  /(?<=[?&])(?:(?:require_auth|requirepeer|sslcrl|sslcrldir)=[^&]+|(?:gssencmode|sslcertmode)=require|requiressl=1|ssl_min_protocol_version=TLSv1\.3)/;

/**
 * Adds the TLS parameters from the environment to a URL, and makes them mean the same as in libpq.
 *
 * @param url as {@link parsePostgres} accepts it
 * @throws PoolError `usage` for a mode or a file with which no connection is possible, and for a security check that would be skipped
 */
export function completedUrl(url: string, env: NodeJS.ProcessEnv): string {
  const [unsupported] = UNSUPPORTED_CHECK.exec(url) ?? [];
  if (unsupported) {
    throw new PoolError('usage', `--postgres: ${unsupported} is not supported: remove it from the URL`, {
      field: 'postgres',
    });
  }

  const given = postgresParametersOf(url);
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
  // Without this parameter, the client treats these weaker modes as verify-full.
  if (mode === 'require' || mode === 'verify-ca') added.set('uselibpqcompat', 'true');

  return added.size === 0 ? url : `${url}${url.includes('?') ? '&' : '?'}${added.toString()}`;
}

/**
 * Returns the URL in DATABASE_URL, which hosting platforms set. It is used only together with --postgres-schema, because it may name
 * another program's database. A node that used it unasked would create its tables there, and start without the allocations in its data
 * folder.
 */
export function platformUrl(env: NodeJS.ProcessEnv): string | undefined {
  return parsePostgres(setIn(env, 'DATABASE_URL') ?? '');
}

/**
 * Refuses an IPPOOL_POSTGRES that has only a line end, like a secret made with `echo "$UNSET"`. Call it if no other setting chooses the
 * store: each replica would then use its own data folder, and give out the same addresses as the others.
 *
 * @throws PoolError `usage`
 */
export function refuseBlankUrl({ IPPOOL_POSTGRES: text = '' }: NodeJS.ProcessEnv): void {
  if (text === '' || withoutLineEnd(text) !== '') return;
  throw new PoolError('usage', `IPPOOL_POSTGRES has only a line end: it ${POSTGRES_RULE}`, {
    field: 'IPPOOL_POSTGRES',
  });
}
