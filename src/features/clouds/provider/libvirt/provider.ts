/*
 * The provider for libvirt. `Virsh` runs the virsh program, definition.ts parses and writes its XML, and resources.ts translates the
 * definitions into resources. This file combines them into listings, and writer.ts creates, tags, and deletes networks. ticket.ts is not
 * part of the provider: it stores a migration ticket in a domain's XML.
 */

import { ownAccount } from '../own-account.ts';
import type { Provider, ProviderContext } from '../provider.ts';
import { parseDomain, parseNetworkXml } from '../../../../base/linux/libvirt/definition.ts';
import { parseVirshLeases } from '../../../../base/linux/libvirt/leases.ts';
import { readTaggedNetworks } from './networks.ts';
import { translateLibvirtAddresses, translateLibvirtNetwork, translateLibvirtSubnets } from './resources.ts';
import { Virsh } from '../../../../base/linux/libvirt/virsh.ts';
import { libvirtWriter } from './writer.ts';

/** One host of libvirt. Each listing is one page, because libvirt has no paging. */
export function libvirtProvider(uri: string, forward: string, context: ProviderContext): Provider {
  const virsh = new Virsh(uri, context);
  const read = async <T>(list: 'net-list' | 'list', dump: string, parse: (xml: string) => T, signal: AbortSignal) => {
    const { outputs, isPartial } = await virsh.each(dump, await virsh.uuids(list, signal), signal);
    return { definitions: [...outputs.values()].filter((xml) => xml !== '').map(parse), isPartial };
  };
  const readNetworks = (signal: AbortSignal) => read('net-list', 'net-dumpxml', parseNetworkXml, signal);
  const readDomains = (signal: AbortSignal) => read('list', 'dumpxml', parseDomain, signal);

  return {
    name: 'libvirt',
    capabilities: ['networks', 'subnets', 'addresses', 'vms'],
    async validate(signal) {
      const networks = await virsh.uuids('net-list', signal);
      const domains = await virsh.uuids('list', signal);
      return `read-only on ${uri}; networks: ${networks.length}, domains: ${domains.length}`;
    },
    accounts: () => ownAccount(context),
    async *listNetworks({ signal }) {
      const { definitions, isPartial } = await readNetworks(signal);
      yield { resources: definitions.map(translateLibvirtNetwork), isPartial };
    },
    async *listSubnets({ signal }) {
      const { networks, isPartial } = await readTaggedNetworks(virsh, signal);
      yield { resources: networks.flatMap(translateLibvirtSubnets), isPartial };
    },
    async *listAddresses({ signal }) {
      const networks = await readNetworks(signal);
      const domains = await readDomains(signal);
      const serving = networks.definitions.filter(({ hasDhcp }) => hasDhcp).map(({ uuid }) => uuid);
      const tables = await virsh.each('net-dhcp-leases', serving, signal);
      const leases = new Map([...tables.outputs].map(([uuid, table]) => [uuid, parseVirshLeases(table)]));
      yield {
        resources: translateLibvirtAddresses(networks.definitions, leases, domains.definitions),
        isPartial: networks.isPartial || domains.isPartial || tables.isPartial,
      };
    },
    async *listVms({ signal }) {
      const { definitions, isPartial } = await readDomains(signal);
      yield { resources: definitions.map(({ uuid, name }) => ({ kind: 'vm', id: uuid, name })), isPartial };
    },
    writer: libvirtWriter(virsh, forward),
  };
}
