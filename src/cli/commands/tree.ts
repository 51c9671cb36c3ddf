import type { ListedNetwork } from '../../client/client.ts';
import { type Command, VRF_FLAG } from '../command.ts';
import type { ListLayout, OutputColumn } from '../output/table.ts';
import { viewFlags } from '../output/view.ts';
import { LABELS_COLUMN, nameFirst, VLAN_COLUMN, VRF_COLUMN } from '../views/network-columns.ts';

const COLUMNS: readonly OutputColumn<ListedNetwork>[] = [
  {
    name: 'cidr',
    head: 'CIDR',
    rank: 1,
    cell: ({ cidr, depth = 0 }) => `${'  '.repeat(depth)}${cidr}`,
    exact: ({ cidr }) => cidr,
  },
  {
    name: 'kind',
    head: 'Kind',
    rank: 3,
    cell: ({ kind }) => kind,
    color: ({ kind }) => (kind === 'container' ? 'dim' : undefined),
  },
  { name: 'name', head: 'Name', rank: 2, shrinksTo: 12, cell: ({ name }) => name },
  { name: 'id', head: 'ID', rank: 4, cell: ({ id }) => id },
  VRF_COLUMN,
  { name: 'tags', head: 'Tags', rank: 7, shrinksTo: 10, cell: ({ tags }) => tags.join(',') },
  { name: 'description', head: 'Description', rank: 6, shrinksTo: 12, cell: ({ description }) => description },
];

/** The table of networks and containers, in which each CIDR is indented by its depth in the tree. */
export const TREE_TABLE: ListLayout<ListedNetwork> = {
  none: 'No networks found.',
  nameOf: ({ id }) => id,
  columns: COLUMNS,
  terminal: { usual: nameFirst(COLUMNS, VLAN_COLUMN), others: [LABELS_COLUMN] },
};

export const networkTree: Command = {
  words: 'network tree',
  aliases: ['tree'],
  group: 'Networks',
  operand: '[container]',
  operandCompletes: 'network',
  help: 'Show containers and networks as a tree',
  flags: [{ ...VRF_FLAG, help: 'Only this VRF' }, ...viewFlags(TREE_TABLE.columns)],
  examples: ['network tree', 'network tree 10.0.0.0/8'],
  missingFolder: 'empty',
  run: async ({ input, out, client }) => {
    const { operand } = input;
    const { networks } = await client();
    const where = { vrf: input.text('vrf') };
    await out.list(
      await (operand === undefined ? networks.tree(where) : networks.children(operand, where)),
      TREE_TABLE,
    );
    return 0;
  },
};
