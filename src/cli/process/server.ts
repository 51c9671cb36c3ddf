import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { type Running, start } from '../../server/wiring/compose.ts';
import type { Config } from '../../config/config.ts';
import { loadConfig, type Raw } from '../../config/load.ts';
import type { PoolError } from '../../base/errors.ts';
import { shellWord } from '../../base/shell-quote.ts';
import type { Context } from '../command.ts';
import { exitCodeOf } from '../exit.ts';
import { LastFolder } from './last-folder.ts';
import { SIGNALS, stopProcess, unblockStderr } from './stop.ts';

/**
 * How much garbage V8 may accumulate before it collects, in percent of the live heap. With a million allocations, V8's default of up to
 * 300 % uses a quarter more resident memory, and is not faster. V8 reads the flag at each collection.
 */
const GARBAGE_PERCENT = 75;
/** The delay before the first full garbage collection: a typical start has ended, and the heap is still small enough for a short pause. */
const FIRST_COLLECTION_MS = 2_000;
/**
 * By default, SIGHUP would end the process when a terminal closes, or when an operator expects it to read its settings again.
 * SIGUSR1 would open the inspector of Node.js, through which any local user could run code.
 */
const IGNORED = ['SIGHUP', 'SIGUSR1'] as const;

/**
 * Loads the settings, and runs the service until a signal stops it.
 *
 * @param initialNetwork the network to create in an empty data folder, unless a setting names another
 *
 * @returns the exit code
 */
export async function runServer(
  context: Context,
  flags: Raw,
  configFile: string | undefined,
  initialNetwork: Config['initialNetwork'],
): Promise<number> {
  const config = { ...loadConfig(flags, configFile, context.env), initialNetwork, program: programOf(context) };
  // systemd sets this variable for ippool.service. A unit that the user has written is recognized by the settings of `setup server`.
  const isSetUp = context.env.STATE_DIRECTORY === '/var/lib/ippool' || (config.requireToken && !config.isLocal);
  if (config.notifySocket !== undefined && isSetUp) {
    (await import('../setup/server/lost-data.ts')).requireServerData(config);
  }

  const lastFolder = LastFolder.of(config, flags, context.env);
  lastFolder?.refuseNewPool();

  setFlagsFromString(`--heap-growing-percent=${GARBAGE_PERCENT}`);
  // The young generation is small: waking several threads for it costs more than they save.
  setFlagsFromString('--no-parallel-scavenge');
  // The objects of a request survive while it waits for a sync, so V8 may decide to create all such objects in the old generation.
  // They then keep the young objects of finished requests alive, which makes a request through Koa a fifth more expensive.
  setFlagsFromString('--no-allocation-site-pretenuring');
  // By default, V8 forgets the shapes of a request's objects after two full collections, and discards the optimized code that uses them.
  setFlagsFromString('--retain-maps-for-n-gc=1000');
  setTimeout(collectGarbage, FIRST_COLLECTION_MS).unref();
  return serveUntilSignal(context, async (fatal) => {
    const running = await start(config, fatal);
    lastFolder?.save();
    if (context.out.stderr.isTTY === true) context.out.note(firstStepsAt(running.url, config, context));
    return running;
  });
}

/** Tells a user who has started the service in a terminal what to try next. */
function firstStepsAt(url: string, { hasConsole, initialNetwork }: Config, context: Context): string {
  const command = initialNetwork ? 'allocate --vm vm-1' : 'network list';
  const browser = hasConsole && !url.startsWith('unix:') ? `Console: ${url}\n` : '';
  return `\n${browser}Try:     ${programOf(context)} ${command} --server ${shellWord(url)}\n`;
}

/** The words that run this program in another terminal. `npm start` and `npx` install no command. */
export function programOf({ env }: Context): string {
  return env.npm_command === undefined ? 'ippool' : `node ${shellWord(process.argv[1] ?? '')}`;
}

/** Forces a full collection. {@link GARBAGE_PERCENT} applies only after the first one, which V8 delays on a busy server. */
function collectGarbage(): void {
  setFlagsFromString('--expose-gc');
  runInNewContext('gc()');
}

/**
 * Serves until SIGTERM, SIGINT, or SIGQUIT. A signal during the start ends the process at once with 0, because no change has been confirmed
 * to a client yet. A second signal also ends it at once, with 128 plus the number of the signal.
 *
 * @returns the exit code
 */
export async function serveUntilSignal(
  { printError }: Context,
  begin: (fatal: (error: PoolError) => void) => Promise<Running>,
): Promise<number> {
  unblockStderr();

  let stop: (() => void) | undefined = () => process.exit(0);
  // Install the handlers before the start, because process 1 of a container ignores signals that have no handler.
  for (const [signal, number] of Object.entries(SIGNALS)) {
    process.on(signal, () => {
      if (!stop) process.exit(128 + number);
      stop();
      stop = undefined;
    });
  }
  for (const signal of IGNORED) process.on(signal, () => undefined);

  const running = await begin((error) => {
    printError(error);
    process.exit(exitCodeOf(error));
  });
  await new Promise<void>((resolve) => {
    stop = resolve;
  });

  await stopProcess(() => running.stop(), printError);
  return 0;
}
