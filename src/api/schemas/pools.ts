import type { Static } from 'typebox';
import * as Type from 'typebox';
import { Name, nullable, Strategy } from '../schema.ts';

// Pools: named ranges of a network with a purpose.

const Ttl = Type.Integer({ minimum: 1, maximum: 315_360_000 });
const Cooldown = Type.Integer({ minimum: 0, maximum: 31_536_000 });
const Purpose = Type.String({ pattern: '^[^\\u0000-\\u001f\\u007f]{0,64}$' });

const PoolRequest = Type.Object({
  name: Name,
  range: Type.Optional(nullable(Type.String({ maxLength: 96 }), 'an address, a range a-b, or a CIDR')),
  share: Type.Optional(
    nullable(
      Type.Number({ minimum: 0.01, maximum: 100 }),
      'a percentage of the host addresses, from 0.01 to 100 (instead of range)',
    ),
  ),
  purpose: Type.Optional(nullable(Purpose, 'a string of at most 64 characters, such as dhcp, static, vip, or nat')),
  strategy: Type.Optional(
    nullable(Strategy, 'one of round-robin, lowest, random, or null to inherit from the network'),
  ),
  ttl: Type.Optional(nullable(Ttl, 'the default lease in seconds, from 1 to 315360000')),
  min_ttl: Type.Optional(nullable(Ttl, 'the minimum lease in seconds, from 1 to 315360000')),
  max_ttl: Type.Optional(nullable(Ttl, 'the maximum lease in seconds, from 1 to 315360000')),
  cooldown_seconds: Type.Optional(
    nullable(Cooldown, 'the cool-down in seconds, from 0 to 31536000, or null to inherit from the network'),
  ),
  max_addresses: Type.Optional(
    nullable(
      Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER }),
      'the maximum number of allocated addresses, or null for unlimited',
    ),
  ),
});

export const PoolRequests = Type.Array(PoolRequest, {
  maxItems: 64,
  description: 'a list of at most 64 pools such as {"name":"dhcp","range":"10.1.0.100-10.1.0.199"}',
});
export type PoolRequests = Static<typeof PoolRequests>;

export const Pool = Type.Object({
  name: Type.String(),
  range: Type.String(),
  purpose: Type.Optional(Type.String()),
  strategy: Type.Optional(Strategy),
  ttl: Type.Optional(Type.Integer()),
  min_ttl: Type.Optional(Type.Integer()),
  max_ttl: Type.Optional(Type.Integer()),
  cooldown_seconds: Type.Optional(Type.Integer()),
  max_addresses: Type.Optional(Type.Integer()),
});
export type Pool = Static<typeof Pool>;
