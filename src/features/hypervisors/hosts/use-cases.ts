import { HostFeeds } from './feed/host-feeds.ts';
import { FencedGroups } from './fenced-groups.ts';
import { FilterExemptions } from './filter/exemptions.ts';
import { GuardedRanges } from './filter/guarded-ranges.ts';
import { ForcedStarts } from './forced-starts.ts';
import { GuestReports } from './guest-reports.ts';
import { HostVms } from './host-vms.ts';
import { Hosts } from './hosts.ts';
import { HypervisorDirectory } from './hypervisors.ts';
import { Joins } from './joins.ts';
import type { HostOptions } from './options.ts';

export interface HostUseCases {
  readonly hosts: Hosts;
  readonly hypervisors: HypervisorDirectory;
  readonly joins: Joins;
  readonly fencedGroups: FencedGroups;
  readonly filterExemptions: FilterExemptions;
  readonly hostVms: HostVms;
  readonly hostFeeds: HostFeeds;
  readonly guestReports: GuestReports;
  readonly forcedStarts: ForcedStarts;
}

export function hostUseCases(options: HostOptions): HostUseCases {
  const guestReports = new GuestReports(options);
  const guarded = new GuardedRanges(options.hosts);
  const hosts = new Hosts(options, guarded);
  return {
    hosts,
    hypervisors: new HypervisorDirectory(options, hosts),
    joins: new Joins(options),
    fencedGroups: new FencedGroups(options),
    filterExemptions: new FilterExemptions(options),
    hostVms: new HostVms(options, guestReports),
    guestReports,
    forcedStarts: new ForcedStarts(options),
    hostFeeds: new HostFeeds(options, guarded),
  };
}
