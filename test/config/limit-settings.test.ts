import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { loadConfig, type Raw } from '../../src/config/load.ts';
import { refusal } from './scratch.ts';

const a = 'redis://a:1';
const b = 'rediss://user:secret@b';

const ROWS: readonly [flags: Raw, env: NodeJS.ProcessEnv, profile: string, redis: string | undefined][] = [
  [{}, {}, 'off', undefined],
  [{ host: '::1' }, { REDIS_URL: a }, 'off', undefined],
  [{ socket: '/run/ippool.sock', host: '0.0.0.0' }, {}, 'off', undefined],
  [{ host: '0.0.0.0' }, {}, 'shared', undefined],
  [{ host: '0.0.0.0' }, { REDIS_URL: a }, 'shared', undefined],
  [{ limits: 'shared' }, { REDIS_URL: a }, 'shared', a],
  [{ limits: 'shared' }, { REDIS_URL: 'memcached://a' }, 'shared', undefined],
  [{ host: '0.0.0.0' }, { REDIS_URL: a, IPAM_RATE_LIMITING_REDIS_URL: b }, 'shared', b],
  [{ host: '0.0.0.0', redis: a }, { IPPOOL_REDIS: b }, 'shared', a],
  [{}, { IPAM_RATE_LIMITING_ENABLED: 'true', IPAM_RATE_LIMITING_REDIS_URL: a }, 'dotmac', a],
  [{ host: '0.0.0.0' }, { IPAM_RATE_LIMITING_ENABLED: 'false' }, 'off', undefined],
  [{ limits: 'shared' }, { IPAM_RATE_LIMITING_ENABLED: 'false' }, 'shared', undefined],
];

describe('the limits', () => {
  for (const [flags, env, profile, redis] of ROWS) {
    it(`the flags ${JSON.stringify(flags)} and environment ${JSON.stringify(env)} select the rate limit profile "${profile}", with its counters stored in ${redis ?? 'memory'}`, () => {
      const { limits } = loadConfig(flags, undefined, env);
      assert.deepEqual([limits.profile, limits.redis], [profile, redis]);
    });
  }

  it('invalid rate limit settings are refused, and the error for an invalid --redis URL hides the password', () => {
    assert.match(refusal({ limits: 'some' }).message, /--limits "some" must be one of off, dotmac, shared/);
    assert.match(refusal({ redis: 'http://user:secret@a' }).message, /--redis "http:\/\/user:…@a" must be a URL/);
    assert.match(refusal({}, undefined, { IPAM_RATE_LIMITING_ENABLED: 'maybe' }).message, /must be true or false/);
  });
});
