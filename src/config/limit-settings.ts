import { PoolError } from '../base/errors.ts';
import { normalizeRanges, type Range } from '../base/net/range.ts';
import { setIn } from './environment.ts';
import { PARSERS } from './setting-parsers.ts';
import type { SettingValue, SettingValues } from './setting-values.ts';

type LimitProfile = NonNullable<SettingValue<'limits'>>;

export interface LimitSettings {
  readonly profile: LimitProfile;
  /** The URL of the Redis that holds the counters of all nodes. If undefined, each node counts in memory. */
  readonly redis: string | undefined;
  /** The addresses of proxies whose X-Forwarded-For is trusted. */
  readonly proxies: readonly Range[];
}

/**
 * The limits on requests.
 *
 * @param isLocal whether only processes on this machine reach the service: then the default is no limit
 * @throws PoolError `usage`
 */
export function limitSettings(values: SettingValues, env: NodeJS.ProcessEnv, isLocal: boolean): LimitSettings {
  const named = values.get('limits') ?? dotmacProfile(env);
  const profile = named ?? (isLocal ? 'off' : 'shared');
  const url = values.get('redis');
  return {
    profile,
    redis: profile === 'off' ? undefined : (url ?? (named && platformRedis(env))),
    proxies: normalizeRanges(values.get('trusted-proxy')),
  };
}

/** Reads REDIS_URL. Hosting platforms set it for every program, so it is used only if a limit profile was chosen explicitly. */
function platformRedis(env: NodeJS.ProcessEnv): string | undefined {
  return PARSERS.redis.parse(setIn(env, 'REDIS_URL') ?? '');
}

/** Reads DotMac's variable that turns rate limiting on or off. */
function dotmacProfile(env: NodeJS.ProcessEnv): LimitProfile | undefined {
  const name = 'IPAM_RATE_LIMITING_ENABLED';
  const value = setIn(env, name);
  if (value === undefined) return undefined;
  if (/^(?:true|1|yes)$/i.test(value)) return 'dotmac';
  if (/^(?:false|0|no)$/i.test(value)) return 'off';
  throw new PoolError('usage', `${name} ${JSON.stringify(value)} must be true or false`, { field: name });
}
