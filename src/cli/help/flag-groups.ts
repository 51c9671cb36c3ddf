import { type Command, CONNECTION_FLAGS, flagsOf, USUAL_GROUP } from '../command.ts';
import type { Flag } from '../parse/flag.ts';

export interface FlagGroup {
  readonly title: string;
  readonly flags: readonly Flag[];
}

export const OUTPUT_GROUP = 'Output';
export const CONNECTION_GROUP = 'Connection';

const OUTPUT_NAMES: readonly string[] = ['output', 'sort', 'reverse', 'limit', 'watch', 'quiet', 'json'];
const CONNECTION_NAMES: readonly string[] = CONNECTION_FLAGS.map(({ name }) => name).filter(
  (name) => !OUTPUT_NAMES.includes(name),
);

/** Divides all flags of a command into the usual ones, the command's own groups, the output, and the connection. No group is empty. */
export function groupedFlags(command: Command): FlagGroup[] {
  const flags = flagsOf(command);
  // A local command has no connection flags unless it names them: the `--db` of `restore`, for example, means something else.
  const { [CONNECTION_GROUP]: connection = command.isLocal ? [] : CONNECTION_NAMES, ...own } = command.flagGroups ?? {};
  const groups = Object.entries({ ...own, [OUTPUT_GROUP]: OUTPUT_NAMES, [CONNECTION_GROUP]: connection }).map(
    ([title, names]) => ({ title, flags: names.flatMap((name) => flags.filter((flag) => flag.name === name)) }),
  );
  const usual = flags.filter((flag) => !groups.some((group) => group.flags.includes(flag)));
  return [{ title: USUAL_GROUP, flags: usual }, ...groups].filter((group) => group.flags.length > 0);
}
