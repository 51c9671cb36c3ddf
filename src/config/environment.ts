/** Returns the environment of this process. This is the only function that reads `process.env`. */
export function environment(): NodeJS.ProcessEnv {
  return process.env;
}

/**
 * The secrets that are never valid with a line end, so that it can be ignored. Elsewhere, as in a folder's name or a password, a working
 * service may depend on it.
 */
const ONE_LINE_SECRETS: readonly string[] = ['IPPOOL_TOKEN', 'IPPOOL_POSTGRES'];

/** Returns the variable of a flag, such as IPPOOL_TLS_CERT for `tls-cert`. */
export function variableOf(flag: string): string {
  return `IPPOOL_${flag.toUpperCase().replaceAll('-', '_')}`;
}

/** The value of a variable. An empty variable counts as not set, and so does one that {@link isServiceLink} matches. */
export function setIn(env: NodeJS.ProcessEnv, name: string): string | undefined {
  const text = env[name] ?? '';
  const value = ONE_LINE_SECRETS.includes(name) ? withoutLineEnd(text) : text;
  return value === '' || isServiceLink(env, name) ? undefined : value;
}

/** Removes the line end that a value has if it comes from a file, as a container's secrets do. */
export function withoutLineEnd(value: string): string {
  return value.replace(/[\r\n]+$/, '');
}

/** Whether Kubernetes or a Docker link has set a variable for a service named `ippool` or `ipam`: `tcp://10.96.0.5:8080`. */
function isServiceLink(env: NodeJS.ProcessEnv, name: string): boolean {
  return name.endsWith('_PORT') && /^(?:tcp|udp|sctp):\/\//.test(env[name] ?? '');
}

/**
 * Removes two variables that a hypervisor's shell may have for other programs, with values that the server refuses, such as
 * IPPOOL_NETWORK=default. This is for commands that read the server's settings only to find its files or its database.
 */
export function withoutScriptVariables(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const { IPPOOL_HOST: _host, IPPOOL_NETWORK: _network, ...others } = env;
  return others;
}

/** Whether RUST_LOG, the variable of the Rust ippool, asks for the log of requests: `debug`, or `ippool=debug,info`. */
export function isRustDebug({ RUST_LOG = '' }: NodeJS.ProcessEnv): boolean {
  return /(?:^|[,=])(?:debug|trace)(?:,|$)/i.test(RUST_LOG);
}

/** The factor by which tests raise the store's time limits. It is not a setting, so its name lacks their prefix. */
export function timeScaleIn({ TEST_IPPOOL_TIME_SCALE: text = '' }: NodeJS.ProcessEnv): number {
  return /^[1-9]\d?$/.test(text) ? Number(text) : 1;
}

/** Variables of DotMac that ippool does not need, and the reason. docs/migrate/dotmac.md lists them too. */
export const NEEDLESS: Readonly<Record<string, string>> = {
  IPAM_BATCH_SCANNING_ENABLED: 'free addresses are found in memory, not by scanning a database',
  IPAM_BATCH_SIZE: 'free addresses are found in memory, not by scanning a database',
};

/**
 * Returns a warning for each variable that looks like a setting but has no effect. Otherwise a misspelled IPPOOL_EXCLUDE would be ignored
 * silently, and its addresses allocated. There is no warning for the variables of the command line, for those that a shell
 * exports for the scripts (IPPOOL_URL, IPPOOL_HYPERVISOR), or for those that Kubernetes adds (IPPOOL_SERVICE_…, IPPOOL_PORT_…).
 */
export function withoutEffect(env: NodeJS.ProcessEnv, settings: readonly { readonly name: string }[]): string[] {
  const known = new Set([
    'CONFIG',
    'IN_IMAGE',
    'URL',
    'SECONDS',
    'HYPERVISOR',
    'VM_NETWORK',
    'RUN_DIR',
    'SERVER',
    'CACERT',
    'CERT',
    'KEY',
    'TOKEN',
    ...settings.map(({ name }) => name.toUpperCase().replaceAll('-', '_')),
  ]);
  return Object.keys(env).flatMap((name) => {
    if (/^(?:IPPOOL|IPAM)_PORT$/.test(name) && isServiceLink(env, name)) {
      return `${name}=${env[name]} is ignored: it was set by Kubernetes or a Docker link for a service of the same name`;
    }
    const reason = Object.hasOwn(NEEDLESS, name) ? NEEDLESS[name] : undefined;
    if (reason !== undefined) return `${name} has no effect: ${reason}`;
    const isUnknown = /^IPPOOL_(?!SERVICE_|PORT_)/.test(name) && !known.has(name.slice('IPPOOL_'.length));
    return isUnknown ? `${name} in the environment is not an ippool setting: see ippool serve --help` : [];
  });
}
