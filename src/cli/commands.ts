import type { Command } from './command.ts';
import { loadAllCommands } from './load-commands.ts';

/** All commands, for the full parser, help, completion, and the manual. Importing this module loads them. */
export const COMMANDS: readonly Command[] = await loadAllCommands();
