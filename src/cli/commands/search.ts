import type { AddressReport, Tenure } from '../../client/client.ts';
import { PoolError } from '../../base/errors.ts';
import { lengthAdvice } from '../../base/net/cidr.ts';
import { lineInVrf } from '../advice/command-line.ts';
import { oneLine } from '../output/printable.ts';
import { allocationFactsOf, ALLOCATIONS, lastSeenFact, withShortTable } from '../views/allocation.ts';
import { type Command, type Context, NETWORK_FLAG, VRF_FLAG } from '../command.ts';
import { missingInputError } from '../parse/input.ts';
import { TREE_TABLE } from './tree.ts';

export const search: Command = {
  words: 'search',
  aliases: ['find'],
  group: 'Addresses',
  operand: '<text>',
  help: 'Find networks and allocations by address, MAC, or text',
  flags: [
    { name: 'limit', kind: 'text', help: 'Maximum number of networks, and of allocations, to show (default 20)' },
  ],
  examples: ['search web-1', 'search 10.1.0.7', 'search team=web'],
  missingFolder: 'empty',
  run: async ({ input, out, client }) => {
    const { operand: text = '' } = input;
    const service = await client();
    const limit = input.whole('limit', 1, 100);
    const found = await service.search(text, out.isForPeople ? { limit, devices: true } : { limit });
    if (out.isJson) {
      await out.json(found);
      return 0;
    }
    const { networks, allocations, devices = [], has_more } = found;
    if (networks.length > 0) await out.list(networks, TREE_TABLE);
    if (networks.length > 0 && allocations.length > 0) await out.line('');
    if (allocations.length > 0) await out.list(allocations, withShortTable(ALLOCATIONS));
    for (const { ip, name, mac } of devices) {
      await out.line(oneLine(['Unrecorded device:', ip, name, mac].filter(Boolean).join(' ')));
    }
    if (networks.length + allocations.length + devices.length === 0) await out.line(`Nothing found for ${text}.`);
    if (has_more) await out.line('There is more: use --limit, or a longer text.');
    return 0;
  },
};

export const address: Command = {
  words: 'address',
  group: 'Addresses',
  operand: '<ip>',
  help: 'Show the state and owner of an address, and why it is unavailable',
  flags: [NETWORK_FLAG, VRF_FLAG],
  examples: ['address 10.1.0.7'],
  run: async (context) => {
    const { input, out, client } = context;
    const { operand: ip = '' } = input;
    const service = await client();
    const vrf = input.text('vrf');
    const network =
      input.text('network') ??
      (await networkOf(service, ip, vrf).catch(async (error: unknown) => {
        const { withLineFor } = await import('../advice/mistaken-operand.ts');
        throw await withLineFor(context, error, { vm: lineInVrf(input, 'vm show', ip) });
      }));
    const report = await service.networks.address(network, ip, { vrf });
    // The API calls a retired address excluded, and scripts rely on that word.
    const state = out.isForPeople && (await isRetired(service, report)) ? 'retired' : report.state;
    await out.value(report, `${report.ip} is ${state}`, await factsAbout(context, report));
    return 0;
  },
};

type Service = Awaited<ReturnType<Parameters<Command['run']>[0]['client']>>;

async function networkOf(service: Service, ip: string, vrf: string | undefined): Promise<string> {
  const { networks } = await service.search(ip, { limit: 100 });
  const found = networks.filter(({ kind, vrf: own }) => kind === 'network' && (vrf ?? own) === own);
  const [network, another] = found;
  if (another) throw missingInputError('the VRF', `address ${ip} --vrf ${another.vrf}`);
  if (network) return network.id;
  throw new PoolError('usage', lengthAdvice(ip) ?? `${ip} is not in any network: see ippool network list`, {
    field: 'ip',
  });
}

async function isRetired(service: Service, { network_id, vrf, ip, state }: AddressReport): Promise<boolean> {
  if (state !== 'excluded') return false;
  const { rows } = await service.networks.addresses(network_id, { vrf, search: ip, limit: 1 });
  return rows[0]?.exclusion === 'retired';
}

async function factsAbout(
  context: Context,
  { reason, allocation, sticky, last_seen, alternatives, history = [] }: AddressReport,
): Promise<[string, string | undefined][]> {
  const ownerOf = context.out.isForPeople ? nameOf : idOf;
  const facts = allocation ? await allocationFactsOf(context, allocation) : [lastSeenFact(last_seen)];
  return [
    ['Available', reason === null ? 'yes' : `no: ${reason}`],
    [
      'Sticky',
      sticky &&
        `for ${sticky.vm_id ?? 'its last owner'} until ${sticky.until}; others get it with --ip, or if nothing else is free`,
    ],
    ...facts.filter(([name]) => name !== 'IP'),
    ['Free instead', alternatives.join(', ')],
    ...history.map((tenure): [string, string] => [
      'History',
      `${tenure.from} to ${tenure.until ?? 'now'}: ${ownerOf(tenure)}`,
    ]),
  ];
}

function idOf({ vm_id }: Tenure): string {
  return vm_id ?? 'no VM';
}

function nameOf(tenure: Tenure): string {
  return tenure.hostname || idOf(tenure);
}
