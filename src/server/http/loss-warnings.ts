import { Socket } from 'node:net';
import type { Context } from 'koa';
import { UNDO_HEADER } from '../../api/values/undo-header.ts';
import { limitWarnings, WARNING_LIMITS } from '../../api/values/warning-limits.ts';
import type { HttpLog } from './error-handler.ts';
import type { Loss } from './losses.ts';
import { addWarnings } from './warning.ts';

/** Proxies refuse a response whose headers exceed about 4 KiB in total, although the change has been made by then. */
const MAX_UNDO_LENGTH = 2000;

/** Warns of what a request takes away. Unless it was a dry run, the response also gets the commands that undo the losses. */
export function warnOfLosses(ctx: Context, log: HttpLog, losses: readonly Loss[], isDryRun = false): void {
  const texts = [...new Set(losses.map(({ warning }) => warning))];
  const describeRest = (rest: number) => `Further warnings about what this change takes away: ${rest}`;
  addWarnings(ctx, ...limitWarnings(texts, WARNING_LIMITS.losses, describeRest));

  const commands = losses.flatMap(({ undo }) => undo);
  if (isDryRun || commands.length === 0) return;

  const header = JSON.stringify(commands).replaceAll(/[^ -~]/g, escapeForJson);
  // A command that works on a data folder has neither a proxy nor a log.
  if (header.length <= MAX_UNDO_LENGTH || !(ctx.req.socket instanceof Socket)) {
    ctx.set(UNDO_HEADER, header);
    return;
  }
  log.warn(
    { command: commands.join(' && ') },
    'a request has replaced a long list; this command brings back what it lost',
  );
  addWarnings(ctx, "The command that brings it back is too long for a response: copy it from the service's log");
}

function escapeForJson(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
}
