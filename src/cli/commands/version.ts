import { packageVersion } from '../../base/process/version.ts';
import type { Command } from '../command.ts';

export const version: Command = {
  words: 'version',
  group: 'Shell',
  help: 'Print the version',
  flags: [],
  run: async ({ out }) => {
    const version = packageVersion();
    await (out.isJson ? out.json({ version }) : out.line(`ippool, ${version}`));
    return 0;
  },
};
