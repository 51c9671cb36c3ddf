import { HostFeeds, type HostFeedOptions } from './feed/host-feeds.ts';
import { HostVms, type HostVmsOptions } from './host-vms.ts';
import { Hosts, type HostsOptions } from './hosts.ts';

export interface HostUseCases {
  readonly hosts: Hosts;
  readonly hostVms: HostVms;
  readonly hostFeeds: HostFeeds;
}

export function hostUseCases(options: HostsOptions & HostVmsOptions & HostFeedOptions): HostUseCases {
  return { hosts: new Hosts(options), hostVms: new HostVms(options), hostFeeds: new HostFeeds(options) };
}
