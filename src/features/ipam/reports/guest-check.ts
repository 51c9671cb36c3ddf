import { type CheckFinding, findingOf, subjectOf } from '../../checks/finding.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { networkWarningsOf } from '../../hypervisors/vms/network-warnings.ts';

/** Reports a network's warnings about guest settings as a finding. An earlier release may have accepted the settings without warning. */
export function checkGuestSettings(network: Network): CheckFinding[] {
  const facts = networkWarningsOf(network).join('. ');
  if (facts === '') return [];
  const remedy = ['Review the settings of the network', `ippool network show ${network.id}`] as const;
  return [findingOf('guest_settings', [subjectOf(network)], `${network.cidrText}: ${facts}`, remedy, { facts })];
}
