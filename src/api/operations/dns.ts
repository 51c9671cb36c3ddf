import { DnsStatus } from '../schemas/dns.ts';
import type { Operations } from './operation.ts';

export const DNS_OPERATIONS = {
  '/api/v1/dns': {
    get: {
      summary: "Show how far the zones of the site's DNS server are behind the pool, and why",
      permission: 'admin',
      rateClass: 'read',
      responses: { 200: DnsStatus },
      errors: [403, 503],
    },
  },
} as const satisfies Operations;
