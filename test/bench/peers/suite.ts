import type { Options } from '../options.ts';
import type { Progress, Suite } from '../suite.ts';
import { type CallFigures, callsTable, compareCalls } from './calls/comparison.ts';
import { compareConnections, type ConnectionFigures } from './connections.ts';
import { Place } from './place.ts';
import { peersTable } from './report.ts';

// Compares ippool with other products, interleaved on the same machine and disk. `npm run test:setup` installs them.

/** A part is undefined if `--only` has left it out. */
interface Result {
  readonly calls: CallFigures | undefined;
  readonly connections: ConnectionFigures | undefined;
}

async function measure(options: Options, progress: Progress): Promise<Result> {
  const place = new Place(options.folder);
  const { TMPDIR } = process.env;
  process.env.TMPDIR = place.folder; // for temporary files of all programs
  const close = () => place.close();
  process.once('exit', close);
  const isChosen = (part: keyof Result) => options.only?.test(part) ?? true;
  try {
    return {
      calls: isChosen('calls') ? await compareCalls(place, options, progress) : undefined,
      connections: isChosen('connections') ? await compareConnections(place, options, progress) : undefined,
    };
  } finally {
    process.off('exit', close);
    close();
    if (TMPDIR === undefined) delete process.env.TMPDIR;
    else process.env.TMPDIR = TMPDIR;
  }
}

export const peers: Suite<Result> = {
  measure,
  tables: ({ calls, connections }) => [
    ...(calls ? [callsTable(calls)] : []),
    ...(connections ? [peersTable(connections.figures, connections.missing, connections)] : []),
  ],
};
