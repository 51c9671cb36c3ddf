import { errorsIn } from '../../checks/errors.ts';
import type { RuleName } from '../../checks/finding.ts';
import { ASK_OPERATOR, brokenLink, type LinkFindings } from './finding.ts';
import type { Sources, WhySubject } from './subject.ts';

/** Returns the errors that `ippool check` reports about an address. They name other VMs, which the token of a host may not see. */
export function errorLinks(
  { switches, tenants }: Sources,
  { scope, network, allocation, ip }: WhySubject,
): LinkFindings {
  const { mac } = allocation.attributes;
  const isOn = (rule: RuleName) => switches?.isOn(rule, tenants.nameOf(network)) ?? true;

  const links: LinkFindings = {};
  for (const { rule, objects, problem, remedy, command } of errorsIn(network, isOn, mac === undefined ? [] : [mac])) {
    const isOfMac = rule === 'duplicate_mac';
    const { id = '', at = ip } = objects[0] ?? {};
    const isPromised = network.reservations.get(id)?.owner?.vm_id === allocation.vm_id;
    if (!isOfMac && at !== ip && !isPromised) continue;

    links[isOfMac ? 'mac' : 'allocation'] =
      scope.host === undefined
        ? { ...brokenLink(rule, problem, remedy), command }
        : brokenLink(rule, `Another VM also claims ${isOfMac ? `the MAC ${mac ?? ''}` : at}`, ASK_OPERATOR);
  }
  return links;
}
