import { fstatSync } from 'node:fs';
import { type LevelWithSilent, type Logger, pino } from 'pino';
import { plural } from '../plural.ts';
import { NonblockingOutput } from './nonblocking-output.ts';
import { redaction } from './redact.ts';

const STDOUT = 1;
/** The syslog priorities for pino's levels info, warn, error, and fatal. */
const PRIORITIES: Readonly<Record<string, number>> = { 30: 6, 40: 4, 50: 3, 60: 2 };
const DEBUG = 7;
/** The keys that pino writes itself. */
const RESERVED_KEYS: readonly string[] = ['level', 'time', 'msg'];

/**
 * The log of the service: one JSON object per line, or short lines for people.
 *
 * Lines that cannot be written are dropped and counted. pino's own destination ends the process when the disk with the log is full,
 * and blocks on a pipe that nobody reads; no VM would get an address then.
 *
 * Every line passes through {@link redaction}, which removes the secrets that it recognizes.
 *
 * @param format the default is text on a terminal, and JSON otherwise
 * @param journalStream the variable JOURNAL_STREAM of systemd
 */
export async function createLog(
  level: LevelWithSilent,
  format?: 'json' | 'text',
  journalStream?: string,
): Promise<Logger> {
  const isText = format ? format === 'text' : process.stdout.isTTY;
  const toText = isText ? await textFormatter() : undefined;
  const redacted = redaction();
  const hasPriority = isStdout(journalStream);

  const output = new NonblockingOutput(process.stdout, (dropped) => {
    // The child has its own level, so that a log of errors only also shows its gaps.
    log
      .child({}, { level: 'warn' })
      .warn({ dropped }, `dropped ${plural(dropped, 'log line')} that could not be written`);
  });
  const write = (json: string): void => {
    const line = redacted(toText?.(json) ?? json);
    output.write(hasPriority ? line.replaceAll(/[^\n]+/g, `<${priorityOf(json)}>$&`) : line);
  };

  const formatters = { log: withoutReservedKeys };
  const log: Logger = pino({ base: null, level, timestamp: pino.stdTimeFunctions.isoTime, formatters }, { write });
  return log;
}

/** Renames a fact such as `level` to `fact_level`. pino would write the key twice, and a parser would read the fact as the line's level. */
function withoutReservedKeys(facts: Record<string, unknown>): Record<string, unknown> {
  if (!RESERVED_KEYS.some((key) => key in facts)) return facts;
  const renamed = Object.entries(facts).map(
    ([key, value]) => [RESERVED_KEYS.includes(key) ? `fact_${key}` : key, value] as const,
  );
  return Object.fromEntries(renamed);
}

/** Returns a function that turns a JSON line into a short line for people. */
async function textFormatter(): Promise<(json: string) => string> {
  const { default: pinoPretty } = await import('pino-pretty'); // CommonJS, without named exports
  return pinoPretty.prettyFactory({
    colorize: pinoPretty.isColorSupported,
    translateTime: 'SYS:HH:MM:ss',
    ignore: FACTS,
    singleLine: true,
    // Messages quote what clients have sent. JSON escapes a line break; as text, it would begin a forged line.
    messageFormat: (line) => messageOf(line).replaceAll(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, '?'),
  });
}

/** Whether standard output goes to the journal. A process may inherit JOURNAL_STREAM without the stream; see systemd.exec(5). */
function isStdout(journalStream: string | undefined): boolean {
  if (journalStream === undefined) return false;
  const { dev, ino } = fstatSync(STDOUT, { bigint: true });
  return journalStream === `${dev}:${ino}`;
}

/** The journal takes a line's priority from a prefix, which it removes; see sd-daemon(3). */
function priorityOf(json: string): number {
  return PRIORITIES[/^\{"level":(\d+)/.exec(json)?.[1] ?? ''] ?? DEBUG;
}

/** Returns the message of a text line. For a change, it appends the network and the duration, which the message itself lacks. */
function messageOf({ msg, change, network, ms }: Readonly<Record<string, unknown>>): string {
  if (change === undefined) return String(msg);
  return `${String(msg)} (${typeof network === 'string' ? `network ${network}, ` : ''}${String(ms)} ms)`;
}

/** The fields that text lines omit, because the message repeats them or only programs need them. */
const FACTS =
  'url,networks,network,gateway,excluded,strategy,allocated,available,data,version,dir,records,ms,change,ip,end_ip,cidr,vm_id,name,omitted,dropped';
