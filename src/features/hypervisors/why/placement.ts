// Checks the `mac` and `host` links: whether an address has a MAC, and a host whose agent serves it.
import { isWithinEdits } from '../../../api/values/edit-distance.ts';
import { hasStarted } from '../../../core/pool/allocation/epoch.ts';
import { isStartedByScript, resemblesAgent } from '../../../core/pool/allocation/script-hosts.ts';
import { misspelledHostRemedy, scriptHostRemedy } from '../../../base/remedy.ts';
import { command, vrfFlagOf } from '../../../core/engine/wording/remedy.ts';
import { isLimited } from '../../../core/engine/scope/scope.ts';
import { isSharedMac, ServedNetworks } from '../hosts/served.ts';
import { brokenLink, type LinkFinding, okLink, skippedLink } from './finding.ts';
import type { Sources, WhySubject } from './subject.ts';

/** Checks the `mac` link of an address in a network that DHCP serves. */
export function macLink(
  { renumberings, visibility }: Sources,
  { scope, network, allocation, ip }: WhySubject,
): LinkFinding {
  const { mac, floating } = allocation.attributes;
  const isFurther = floating === true || allocation.size > 1n || allocation.nic.includes('#');
  const setMac = command('allocation edit', ip, ...vrfFlagOf(network.vrf), '--mac', 'MAC');
  if (mac === undefined && !isFurther) {
    return brokenLink(
      'no_mac',
      `${ip} has no MAC, so DHCP cannot offer it`,
      `Unless the guest configures it itself, run ${setMac}`,
    );
  }
  if (mac !== undefined && isSharedMac(network, mac)) {
    return brokenLink(
      'duplicate_mac',
      `Several VMs have the MAC ${mac}, so DHCP serves none of them`,
      `Give each its own with ${setMac}`,
    );
  }

  const partner = visibility.find(scope, renumberings.partners.get(network.id) ?? '');
  const served = new ServedNetworks(partner ? [network, partner] : [network], renumberings);
  const address = served.addressOf(network, allocation);
  if (address?.mac !== undefined) return okLink(address.mac);
  return address || isFurther
    ? skippedLink(`DHCP does not offer the additional address ${ip}: the guest configures it itself`)
    : skippedLink(`DHCP offers ${ip} once the renumbering has moved this VM`);
}

/** Checks the `host` link of an address in a network that agents serve. A limited token does not learn which other hosts exist. */
export function hostLink({ hosts }: Sources, { scope, vm, network, allocation, host: name }: WhySubject): LinkFinding {
  const { id, cidrText } = network;
  // With --from, the command spares a VM that has moved since, and any VM with the same ID on another host.
  const source = name === undefined ? vrfFlagOf(network.vrf) : ['--from', name];
  const move = (target = 'HOST', ...flags: string[]) => command('vm move', vm.id, '--to', target, ...flags, ...source);

  if (name === undefined) {
    return brokenLink(
      'no_host',
      'The VM has no host, so no agent serves it',
      `Start it on a host with an agent, or run ${move()}`,
    );
  }
  if (hosts.serves(name, id)) {
    return okLink(vm.migratingTo === undefined ? name : `${name}, migrating to ${vm.migratingTo}`);
  }

  const host = hosts.all.get(name);
  if (host?.report.networks.includes(id)) {
    return {
      ...brokenLink('dead_host', `${name} was declared dead`, `Start the VM on another host, or run ${move()}`),
      cause: name,
    };
  }
  const wasServed = host?.report.former_networks?.includes(id) && !host.death && hasStarted([{ network, allocation }]);
  if (host || isLimited(scope)) {
    return brokenLink(
      wasServed ? 'no_longer_bound' : 'unbound_network',
      `No agent on ${name} serves ${cidrText}`,
      `Add the network to a binding of the agent on ${name}, or stop the VM and run ${move('HOST', '--force')}`,
    );
  }

  const similar = [...hosts.all.keys()].filter((each) => hosts.serves(each, id) && isSimilar(each, name));
  const hint = similar.length > 0 ? `Did you mean ${similar.slice(0, 3).join(' or ')}?` : 'See ippool host list.';
  const meant = similar.length === 1 ? similar[0] : similar.find((each) => resemblesAgent(name, [each]));
  const words = isStartedByScript({ network, allocation })
    ? `${misspelledHostRemedy(meant)}:`
    : 'If the name is wrong, run';
  const remedy =
    allocation.attributes.lifetime === undefined ? `${words} ${move(meant, '--force')}` : scriptHostRemedy(meant);
  return brokenLink('unknown_host', `No agent has registered as ${name}`, `${hint} ${remedy}`);
}

/** Whether two names differ only in their case, their domain, or one character. */
function isSimilar(a: string, b: string): boolean {
  const labelOf = (name: string) => name.toLowerCase().replace(/\..*/, '');
  return isWithinEdits(labelOf(a), labelOf(b), 1);
}
