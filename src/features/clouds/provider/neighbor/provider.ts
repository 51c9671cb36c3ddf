import { nextSlice } from '../../../../base/timing/time-slicer.ts';
import { ProviderError } from '../../../../base/provider-error.ts';
import { ownAccount } from '../own-account.ts';
import { type HostInterface, parseHostInterfaces } from '../../../../base/linux/links.ts';
import { parseNeighbors } from '../../../../base/linux/neighbors.ts';
import { runProgram } from '../../../../base/linux/program.ts';
import type { Provider, ProviderContext } from '../provider.ts';
import { interfaceAddressesOf, interfaceSubnetsOf, neighborsOn, piecesOf } from './table.ts';

/**
 * Reports this machine's interfaces, and the neighbors that have responded on them. It sends no packets.
 *
 * @param names the interfaces to report, or undefined for all that have a prefix
 */
export function neighborProvider(names: readonly string[] | undefined, context: ProviderContext): Provider {
  const show = (object: string, signal: AbortSignal): Promise<string> =>
    context.call(object, signal, async (attempt) => {
      const run = { program: 'ip', args: ['-json', '-statistics', object, 'show'], package: 'iproute2' };
      const { isSuccess, stdout, stderr } = await runProgram({
        ...run,
        environment: context.environment,
        signal: attempt,
      });
      if (isSuccess) return stdout;
      const failure = /not (?:permitted|supported)|denied/.test(stderr) ? 'denied' : 'transient';
      throw new ProviderError(failure, `ip ${object} failed: ${stderr.trim()}`);
    });
  const isChosen = (link: HostInterface) =>
    names?.includes(link.name) ?? (!link.isLoopback && interfaceSubnetsOf(link).length > 0);
  const readLinks = async (signal: AbortSignal) =>
    parsed(parseHostInterfaces, await show('address', signal), 'ip address').filter(isChosen);

  return {
    name: 'neighbor',
    capabilities: ['networks', 'subnets', 'addresses'],
    async validate(signal) {
      const found = (await readLinks(signal)).map(({ name }) => name);
      const absent = names?.find((name) => !found.includes(name));
      if (absent === undefined) return `on the interfaces ${found.join(', ') || '(none)'}`;
      throw new ProviderError(
        'denied',
        `This machine has no interface ${absent}: see "ip link", and correct settings.interfaces`,
      );
    },
    accounts: () => ownAccount(context),
    async *listNetworks({ signal }) {
      const links = await readLinks(signal);
      yield { resources: links.map(({ name }) => ({ kind: 'network', id: name, name, cidrs: [] })) };
    },
    async *listSubnets({ signal }) {
      yield { resources: (await readLinks(signal)).flatMap(interfaceSubnetsOf) };
    },
    async *listAddresses({ signal }) {
      const links = await readLinks(signal);
      const ifnames = new Set(links.map(({ name }) => name));
      const resources = links.flatMap(interfaceAddressesOf);
      for (const piece of piecesOf(await show('neighbor', signal))) {
        resources.push(...neighborsOn(ifnames, parsed(parseNeighbors, piece, 'ip neighbor')));
        await nextSlice();
      }
      // The kernel knows only the neighbors that this machine has talked to recently, so a missing address may still be in use.
      yield { resources, isSample: true };
    },
  };
}

/** @throws ProviderError `denied` */
function parsed<Row>(parse: (json: string) => Row[], json: string, source: string): Row[] {
  try {
    return parse(json);
  } catch {
    throw new ProviderError(
      'denied',
      `The output of ${source} has an unexpected format: check the version of iproute2`,
    );
  }
}
