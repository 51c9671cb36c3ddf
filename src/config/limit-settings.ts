import { PoolError } from '../errors.ts';
import { normalizeRanges, type Range } from '../net/range.ts';
import { setIn } from './environment.ts';
import { parseExclusions } from './setting-parsers.ts';

export const LIMIT_PROFILES = ['off', 'dotmac', 'shared'] as const;
export type LimitProfile = (typeof LIMIT_PROFILES)[number];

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
 * @param text reads a setting; see SettingValues
 * @param isLocal whether only processes on this machine reach the service: then the default is no limit
 * @throws PoolError `usage`
 */
export function limitSettings(
  text: <T>(name: string, parse: (text: string) => T | undefined, rule: string) => T | undefined,
  env: NodeJS.ProcessEnv,
  isLocal: boolean,
): LimitSettings {
  const named = text('limits', parseProfile, `must be one of ${LIMIT_PROFILES.join(', ')}`) ?? dotmacProfile(env);
  const profile = named ?? (isLocal ? 'off' : 'shared');
  const url = text('redis', parseRedis, REDIS_RULE);
  return {
    profile,
    redis: profile === 'off' ? undefined : (url ?? (named && platformRedis(env))),
    proxies: normalizeRanges(
      text('trusted-proxy', parseExclusions, 'must be addresses or CIDRs, separated by commas') ?? [],
    ),
  };
}

const REDIS_RULE = 'must be a URL such as redis://127.0.0.1:6379';

function parseProfile(text: string): LimitProfile | undefined {
  return LIMIT_PROFILES.find((name) => name === text);
}

function parseRedis(text: string): string | undefined {
  return /^rediss?:\/\//.test(text) && URL.canParse(text) ? text : undefined;
}

/** Reads REDIS_URL. Hosting platforms set it for every program, so it is used only if a limit profile was chosen explicitly. */
function platformRedis(env: NodeJS.ProcessEnv): string | undefined {
  return parseRedis(setIn(env, 'REDIS_URL') ?? '');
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
