import type { Progress } from '../../importer/requests/progress.ts';
import type { OutputStream } from './output.ts';

export type { Progress };

const SILENT: Progress = { advance: () => undefined, stop: () => undefined };

const MIN_BAR = 5;
const MAX_BAR = 40;
/** The maximum width of the text beside the bar. */
const TEXT_WIDTH = 46;

/** Draws a progress bar on stderr if that is a terminal. @param total 0 if it is unknown; only a count is shown then */
export async function startProgress(stderr: OutputStream, total: number, what: string): Promise<Progress> {
  if (stderr.isTTY !== true) return SILENT;
  const { default: cliProgress } = await import('cli-progress'); // CommonJS, without named exports
  const format =
    total === 0 ? '{what}: {value} rows' : '{what} {bar} {percentage}% | {value}/{total} | {eta_formatted}';
  const barsize = Math.max(MIN_BAR, Math.min(MAX_BAR, (stderr.columns ?? 0) - TEXT_WIDTH));
  const bar = new cliProgress.SingleBar(
    { stream: stderr, format, barsize, clearOnComplete: true, hideCursor: true },
    cliProgress.Presets.shades_classic,
  );
  bar.start(total, 0, { what });
  return {
    advance: (count, now) => bar.increment(count, now === undefined ? {} : { what: now }),
    stop: () => bar.stop(),
  };
}
