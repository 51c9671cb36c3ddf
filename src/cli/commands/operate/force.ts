import { PoolError } from '../../../base/errors.ts';
import type { Command } from '../../command.ts';
import { missingInputError } from '../../parse/input.ts';

export const force: Command = {
  words: 'force',
  group: 'Service',
  operand: '[vm]',
  help: 'Let the next start of a VM on this hypervisor succeed, even without the service',
  flags: [
    {
      name: 'new-hardware',
      kind: 'switch',
      help: 'Let all known VMs start after a change of hardware; never use it on a clone',
    },
  ],
  examples: ['force web1', 'force --new-hardware'],
  isLocal: true,
  run: async ({ input, out, env }) => {
    const { operand: vm = '' } = input;
    const isNewHardware = input.on('new-hardware');
    if (vm === '' && !isNewHardware) throw missingInputError('the name or ID that the hypervisor shows', 'force web1');
    if (vm !== '' && isNewHardware) {
      throw new PoolError('usage', '--new-hardware applies to all VMs of this host: leave out the VM', {
        field: '--new-hardware',
      });
    }
    if (process.getuid?.() !== 0) throw new PoolError('usage', 'Run ippool force as root, on the hypervisor of the VM');
    const { acceptNewHardware, forceStart } = await import('../../actions/force.ts');
    await out.write(await (isNewHardware ? acceptNewHardware() : forceStart(vm, env)));
    return 0;
  },
};
