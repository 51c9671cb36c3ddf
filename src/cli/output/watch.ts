import { Writable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { Unreachable } from '../../client/errors.ts';
import type { Context } from '../command.ts';
import type { OutputStream, Streams } from './output.ts';
import type { ListView } from './view.ts';

const INTERVAL_MS = 2000;
/** The ANSI sequence that moves the cursor to the top left, and clears the screen. */
const REDRAW = '\u001B[H\u001B[J';

/**
 * Runs a command every 2 s until a signal ends the process. A terminal shows the newest output; a pipe gets only the lines
 * that are new. A service that becomes unreachable is reported and tried again.
 *
 * @throws what the first run throws
 */
export async function watch(
  run: (streams: Streams) => Promise<number>,
  { out, printError }: Context,
  view: ListView,
): Promise<never> {
  const { stdout, stderr } = out;
  let before: ReadonlySet<string> = new Set();
  for (let isFirst = true; ; isFirst = false) {
    const frame = new Frame(stdout);
    try {
      await run({ stdout: frame, stderr });
      const lines = view.format === 'json' ? objectsOf(frame.text) : frame.text.trimEnd().split('\n');
      if (stdout.isTTY === true) {
        // The last line stays free for the cursor.
        stdout.write(`${REDRAW}${lines.slice(0, Math.max(1, (stdout.rows ?? Infinity) - 1)).join('\n')}\n`);
      } else {
        for (const line of lines) if (!before.has(withoutWidths(line))) stdout.write(`${line}\n`);
      }
      before = new Set(lines.map(withoutWidths));
    } catch (error) {
      if (isFirst || !(error instanceof Unreachable)) throw error;
      printError(error);
    }
    await sleep(INTERVAL_MS);
  }
}

/** Collects the output of one run, as wide as the terminal. */
class Frame extends Writable implements OutputStream {
  readonly isTTY: boolean;
  readonly columns: number | undefined;
  text = '';

  constructor({ isTTY = false, columns }: OutputStream) {
    super({ decodeStrings: false });
    this.isTTY = isTTY;
    this.columns = columns;
  }

  override _write(chunk: string, _encoding: string, done: () => void): void {
    this.text += chunk;
    done();
  }
}

/** Converts a JSON array to one object per line, without brackets and commas, because the output of --watch never ends. */
function objectsOf(text: string): string[] {
  return text.split('\n').flatMap((line) => (line.startsWith('{') ? [line.replace(/,$/, '')] : []));
}

/** Collapses the padding between columns. Otherwise one longer cell would shift the columns, and every row would look changed. */
function withoutWidths(line: string): string {
  return line.replaceAll(/ {2,}/g, '  ');
}
