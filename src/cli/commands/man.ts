import { packageVersion } from '../../base/process/version.ts';
import type { Command } from '../command.ts';

export const man: Command = {
  words: 'man',
  group: 'Shell',
  help: 'Print the manual page',
  flags: [],
  examples: ['man | man -l -'],
  run: async ({ out, commands }) => {
    const { manualPage } = await import('../help/manual.ts');
    const visible = (await commands()).filter(({ isHidden }) => isHidden !== true);
    await out.write(manualPage(visible, packageVersion()));
    return 0;
  },
};
