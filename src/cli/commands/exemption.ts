import type { FilterExemption } from '../../client/client.ts';
import type { Command } from '../command.ts';
import { vmIdOf, withIdHint } from '../find/find-vm.ts';
import type { ListLayout } from '../output/table.ts';
import { IGNORE_FLAG, removeEach } from '../actions/remove.ts';
import { listing } from '../listing.ts';

const EXEMPTIONS: ListLayout<FilterExemption> = {
  none: 'No VM is exempt from the port filter. Exempt one with ippool exemption add.',
  nameOf: ({ vm_id }) => vm_id,
  columns: [
    { name: 'vm_id', head: 'VM', rank: 1, cell: ({ vm_id }) => vm_id },
    { name: 'hostname', head: 'Hostname', rank: 2, cell: ({ hostname }) => hostname ?? '' },
  ],
};

const list: Command = {
  words: 'exemption list',
  aliases: ['exemption ls'],
  group: 'Addresses',
  help: 'List the VMs that are exempt from the port filter',
  ...listing(EXEMPTIONS, (client) => client.filterExemptions.list()),
};

const add: Command = {
  words: 'exemption add',
  group: 'Addresses',
  operand: '<vm>',
  help: 'Exempt a VM, such as a router, from the port filter',
  flags: [],
  examples: ['exemption add router1'],
  run: async ({ input, out, client }) => {
    const service = await client();
    const exemption = await service.filterExemptions.add(await vmIdOf(service, input.operand ?? ''));
    await out.value(exemption, `VM ${exemption.hostname ?? exemption.vm_id} is exempt from the port filter`, []);
    return 0;
  },
};

const remove: Command = {
  words: 'exemption delete',
  aliases: ['exemption rm'],
  group: 'Addresses',
  operand: '<vm>...',
  help: 'Let the port filter apply to exempt VMs again',
  flags: [IGNORE_FLAG],
  examples: ['exemption delete router1'],
  run: async (context) => {
    const service = await context.client();
    const removals = context.input.operands.map((name) => ({
      name,
      remove: async () =>
        service.filterExemptions.remove(await vmIdOf(service, name)).catch(async (error: unknown) => {
          throw await withIdHint(context, error);
        }),
    }));
    return removeEach(context, ['Exemption', 'deleted'], () => Promise.resolve(removals));
  },
};

export const EXEMPTION_COMMANDS: readonly Command[] = [list, add, remove];
