import type { Client } from '../client/client.ts';
import type { Command } from './command.ts';
import type { ListLayout } from './output/table.ts';
import { viewFlags } from './output/view.ts';

/** Returns the parts of a command that only prints a list. */
export function listing<Row>(
  layout: ListLayout<Row>,
  list: (client: Client) => Promise<readonly Row[]>,
): Pick<Command, 'flags' | 'missingFolder' | 'run'> {
  return {
    flags: viewFlags(layout.columns),
    missingFolder: 'empty',
    run: async ({ out, client }) => {
      await out.list(await list(await client()), layout);
      return 0;
    },
  };
}
