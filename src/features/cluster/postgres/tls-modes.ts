import { setIn } from '../../../config/environment.ts';
import { postgresParametersOf } from '../../../config/postgres-url.ts';

// The driver either requires TLS or omits it. libpq's modes `prefer`, which is its default, and `allow` try both, one after the other.

/** With one of these parameters and no `sslmode`, the driver decides: it requires TLS and verifies the server, unless `ssl` is off. */
const OTHER_PARAMETERS: readonly string[] = ['ssl', 'sslrootcert', 'sslcert', 'sslkey', 'sslnegotiation'];
/** Matches the refusal of pg_hba.conf, whose lines may apply only with TLS, or only without. */
const NOT_ADMITTED = /\(28000\)/;
/** Matches the failures of a server that lacks TLS, or with which no handshake is possible. */
const NO_TLS = /SSL|TLS|CERT/;

/**
 * Connects with the TLS mode of a libpq URL.
 *
 * @param env of this process. The library does not copy PGSSLMODE into its URL, and leaves that variable to the driver
 * @param open connects with a URL whose mode the driver supports
 */
export async function openInTlsMode<T>(
  url: string,
  env: NodeJS.ProcessEnv,
  open: (url: string) => Promise<T>,
): Promise<T> {
  const given = postgresParametersOf(url);
  const driverDecides = OTHER_PARAMETERS.some((name) => given.has(name)) || setIn(env, 'PGSSLMODE') !== undefined;
  const mode = given.get('sslmode') ?? (driverDecides ? undefined : 'prefer');
  if (mode !== 'prefer' && mode !== 'allow') return open(url);

  // Of a repeated parameter, the driver takes the last value.
  const withMode = (sslmode: string) => `${url}${url.includes('?') ? '&' : '?'}uselibpqcompat=true&sslmode=${sslmode}`;
  const [first, second] = mode === 'prefer' ? ['require', 'disable'] : ['disable', 'require'];
  try {
    return await open(withMode(first));
  } catch (error) {
    const { message } = error as Error;
    if (!NOT_ADMITTED.test(message)) {
      if (NO_TLS.test(message)) return open(withMode(second));
      throw error;
    }

    return open(withMode(second)).catch((later: unknown) => {
      const reason = (later as Error).message;
      throw NOT_ADMITTED.test(reason) || NO_TLS.test(reason) ? error : later;
    });
  }
}
