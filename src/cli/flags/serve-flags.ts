import { DEFAULT_FILE } from '../../config/cluster-file.ts';
import { setIn } from '../../config/environment.ts';
import type { Raw } from '../../config/setting-values.ts';
import { PoolError } from '../../base/errors.ts';

/**
 * Turns the flags of `serve` into settings. For compatibility with go-ipam, `--db` is an alias of `--data`, and `--address` sets the host
 * and port. In cluster mode, `--config` names the cluster file.
 */
export function serveFlags(flags: Raw, env: NodeJS.ProcessEnv): Raw & { readonly config: string | undefined } {
  const { config, address, db, cluster, ...settings } = flags;
  if (config !== undefined && typeof config !== 'string') {
    throw new PoolError('usage', '--config must be one file', { field: '--config' });
  }
  const isCluster = cluster === true || isClusterMode(env);
  return {
    ...settings,
    ...(isCluster ? { cluster: config ?? setIn(env, 'IPAM_CONFIG_FILE') ?? DEFAULT_FILE } : {}),
    ...(db === undefined ? {} : { data: settings.data ?? db }),
    ...(address === undefined ? {} : hostAndPort(address)),
    config: isCluster ? undefined : config,
  };
}

/** Reads IPAM_CLUSTER_MODE, go-ipam's variable for --cluster. If it is true, IPAM_CONFIG_FILE names the cluster file. */
function isClusterMode(env: NodeJS.ProcessEnv): boolean {
  const mode = setIn(env, 'IPAM_CLUSTER_MODE') ?? 'false';
  if (/^(true|1)$/i.test(mode)) return true;
  if (/^(false|0)$/i.test(mode)) return false;
  throw new PoolError('usage', `IPAM_CLUSTER_MODE ${JSON.stringify(mode)} must be true or false`, {
    field: 'IPAM_CLUSTER_MODE',
  });
}

/** Reads `host:port`, `[v6]:port`, or `:port`, which means all addresses, as in Go. */
function hostAndPort(address: unknown): Raw {
  const match = typeof address === 'string' ? /^(?:\[([^\]]+)\]|([^:]*)):(\d+)$/.exec(address) : null;
  if (!match) throw new PoolError('usage', '--address must be host:port', { field: '--address' });
  const host = match[1] ?? match[2];
  return { port: match[3], host: host === '' ? '0.0.0.0' : host };
}
