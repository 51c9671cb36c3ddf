import type { DNS_OPERATIONS } from '../../../api/operations/dns.ts';
import type { DnsStatus } from '../../../api/schemas/dns.ts';
import { requireWholeSite } from '../../../core/engine/scope/scope.ts';
import { scopeOf } from '../access.ts';
import type { Handlers } from '../endpoints.ts';
import { respondJson } from '../respond.ts';

/** @param status undefined without `--dns-server` */
export function dnsHandlers(status: (() => DnsStatus) | undefined): Handlers<typeof DNS_OPERATIONS> {
  return {
    'GET /api/v1/dns': (ctx) => {
      requireWholeSite(scopeOf(ctx), 'DNS zones');
      respondJson(ctx, 200, status?.() ?? { server: null, active: false, zones: [] });
    },
  };
}
