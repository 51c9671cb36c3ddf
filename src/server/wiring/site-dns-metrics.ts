import type { DnsStatus, DnsZone } from '../../api/schemas/dns.ts';
import type { Metric } from '../http/metrics/sample.ts';

/** @param status undefined without `--dns-server` */
export function siteDnsMetrics(status: (() => DnsStatus) | undefined): Metric[] {
  const byZone = (valueOf: (zone: DnsZone) => number) => () =>
    (status?.().zones ?? []).map((zone) => ({ labels: { zone: zone.zone }, value: valueOf(zone) }));
  return [
    {
      name: 'ippool_dns_lag_seconds',
      help: "How long a zone of the site's DNS server has been behind the pool, or unreachable",
      type: 'gauge',
      read: byZone((zone) => zone.lag_seconds),
    },
    {
      name: 'ippool_dns_failed_names',
      help: 'Names that ippool cannot update in a zone, because of a conflict or a refusal',
      type: 'gauge',
      read: byZone((zone) => zone.failed_names),
    },
  ];
}
