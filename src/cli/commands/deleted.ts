import { type Command, VRF_FLAG } from '../command.ts';
import { IF_MATCH_FLAG, ifMatchHeader } from '../flags/etag.ts';
import { defined } from '../parse/input.ts';
import { APPLY_FLAGS, confirmProposals } from '../flags/realization.ts';
import { IGNORE_FLAG, removeEach } from '../actions/remove.ts';

export const networkDelete: Command = {
  words: 'network delete',
  aliases: ['network rm', 'network remove'],
  group: 'Networks',
  operand: '<network>...',
  operandCompletes: 'network',
  help: 'Delete networks that have no allocations',
  flags: [
    VRF_FLAG,
    { name: 'force', kind: 'switch', help: 'Also release the allocations of a drained network' },
    { name: 'purge', kind: 'switch', help: 'Delete permanently; also works on networks that are already deleted' },
    IGNORE_FLAG,
    IF_MATCH_FLAG,
  ],
  examples: ['network delete lab'],
  run: async (context) => {
    const { input, client } = context;
    const where = {
      vrf: input.text('vrf'),
      ifMatch: ifMatchHeader(input),
      ...(input.on('force') ? { force: true } : {}),
      ...(input.on('purge') ? { purge: true } : {}),
    };
    const { networks } = await client();
    return removeEach(context, ['Network', 'deleted'], () =>
      Promise.resolve(input.operands.map((name) => ({ name, remove: () => networks.remove(name, where) }))),
    );
  },
};

export const networkDecommission: Command = {
  words: 'network decommission',
  group: 'Networks',
  operand: '<network>',
  operandCompletes: 'network',
  help: 'Propose to delete a network and its cloud subnet',
  flags: [...APPLY_FLAGS, VRF_FLAG, IF_MATCH_FLAG],
  examples: ['network decommission web', 'network decommission web --apply'],
  run: async ({ input, out, client }) => {
    const request = { dry_run: !input.on('apply'), ...defined({ reason: input.text('reason') }) };
    const where = { vrf: input.text('vrf'), ifMatch: ifMatchHeader(input) };
    const network = await (await client()).networks.decommission(input.operand ?? '', request, where);
    const { id, realization } = network;
    const [verb, when] =
      realization?.state === 'deleting' ? ['will be', 'after its subnet'] : ['is', 'at once, because it has no subnet'];
    await out.value(network, `Network ${id} ${request.dry_run ? 'would be' : verb} deleted ${when}`);
    await confirmProposals(out, [realization], request.dry_run);
    return 0;
  },
};

export const networkRestore: Command = {
  words: 'network restore',
  aliases: ['network undelete'],
  group: 'Networks',
  operand: '<network>',
  help: 'Restore a deleted network or container',
  flags: [VRF_FLAG],
  examples: ['network list --deleted', 'network restore lab'],
  run: async ({ input, out, client }) => {
    const network = await (await client()).networks.restore(input.operand ?? '', { vrf: input.text('vrf') });
    const { id, kind, cidr, name, status } = network;
    await out.value(network, `${kind === 'container' ? 'Container' : 'Network'} ${id} restored successfully`, [
      ['CIDR', cidr],
      ['Name', name],
      ['Status', status],
    ]);
    return 0;
  },
};
