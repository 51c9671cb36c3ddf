import { HostFeeds, type HostFeedOptions } from './feed/host-feeds.ts';
import { FencedGroups } from './fenced-groups.ts';
import { GuestReports, type GuestReportsOptions } from './guest-reports.ts';
import { HostVms, type HostVmsOptions } from './host-vms.ts';
import { Hosts, type HostsOptions } from './hosts.ts';

export interface HostUseCases {
  readonly hosts: Hosts;
  readonly fencedGroups: FencedGroups;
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
    fencedGroups: new FencedGroups(options),
    hostVms: new HostVms(options, guestReports),
    guestReports,
    hostFeeds: new HostFeeds(options),
  };
}
