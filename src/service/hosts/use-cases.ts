import { HostFeeds, type HostFeedOptions } from './feed/host-feeds.ts';
import { GuestReports, type GuestReportsOptions } from './guest-reports.ts';
import { HostVms, type HostVmsOptions } from './host-vms.ts';
import { Hosts, type HostsOptions } from './hosts.ts';

export interface HostUseCases {
  readonly hosts: Hosts;
  readonly hostVms: HostVms;
  readonly hostFeeds: HostFeeds;
  readonly guestReports: GuestReports;
}

export function hostUseCases(
  options: HostsOptions & HostVmsOptions & HostFeedOptions & GuestReportsOptions,
): HostUseCases {
  const guestReports = new GuestReports(options);
  return {
    hosts: new Hosts(options),
    hostVms: new HostVms(options, guestReports),
    guestReports,
    hostFeeds: new HostFeeds(options),
  };
}
