import { ApiError, Unreachable } from '../client/errors.ts';
import { TlsError } from '../client/tls-error.ts';
import { type ErrorCode, PoolError } from '../base/errors.ts';
import { messageOf } from './advice/advice.ts';
import type { Command } from './command.ts';
import { oneLine } from './output/printable.ts';
import type { Output } from './output/output.ts';

/**
 * Maps error codes to exit codes, following sysexits.h where that defines one. Other errors get {@link EXIT_REFUSED}. An error has the same
 * exit code whether the command line, a data folder, or the service detects it. The systemd unit does not restart after 2, 65, 74, and 78.
 */
const EXIT: Readonly<Partial<Record<ErrorCode, number>>> = {
  node_removed: 0, // a removed node exits with success, so that its supervisor does not restart it
  usage: 2,
  invalid_request: 2,
  invalid_address: 2,
  data_corrupt: 65,
  listen_failed: 69,
  member_ended: 70,
  data_io: 74,
  data_locked: 75,
  storage_full: 75,
  store_unavailable: 75,
  loading: 75,
  rate_limited: 75,
  overloaded: 75,
  agents_pending: 75,
  conflict: 75,
  data_mismatch: 78,
};

/** The request was understood and refused, for example because no address is free. */
export const EXIT_REFUSED = 1;
const EXIT_UNREACHABLE = 3;
export const EXIT_TRY_AGAIN = 75;

export function exitCodeOf(error: unknown): number {
  if (error instanceof Unreachable) return EXIT_UNREACHABLE;
  const code = error instanceof PoolError || error instanceof ApiError ? error.code : undefined;
  return EXIT[code as ErrorCode] ?? EXIT_REFUSED;
}

const LOST_ANSWER =
  'the answer was lost, so the change may have been made, but not half of it. Check that the service is running, and';

interface ErrorFormat {
  readonly isJson: boolean;
  /** The command that failed; undefined if the line could not be parsed. */
  readonly command: Command | undefined;
  /** What to do if the service is unreachable. */
  readonly remedy?: string | undefined;
  /** The likely cause of the error, with its own remedy. It is printed before the error. */
  readonly cause?: string | undefined;
}

/**
 * Formats an error for stderr: as one line, or as JSON in the form of the API's errors. Without --json, an unexpected error is printed
 * with its stack.
 */
export function errorReportOf(error: unknown, format: ErrorFormat): string {
  const lead = format.cause === undefined ? '' : `${oneLine(format.cause)}. `;
  if (!format.isJson) return `ippool: ${lead}${lineOf(error, format)}`;
  const body = toBody(error, format);
  return JSON.stringify({ ...body, error: lead + body.error });
}

/** Returns an error with the same exit code, whose line has passed through {@link Output.named}. */
export async function withNetworkNames(out: Output, error: unknown, command: Command): Promise<unknown> {
  if (!(error instanceof ApiError || error instanceof PoolError)) return error;
  const line = lineOf(error, { isJson: false, command });
  const named = await out.named(line);
  return named === line ? error : new PoolError(error.code as ErrorCode, named, error.details);
}

function toBody(error: unknown, format: ErrorFormat): Record<string, unknown> & { readonly error: string } {
  if (error instanceof ApiError) {
    const { message, code, status, details, requestId } = error;
    return { error: message, code, status, details, request_id: requestId };
  }
  if (error instanceof Unreachable) {
    return { error: lineOf(error, format), code: 'unreachable', details: { server: error.server } };
  }
  if (error instanceof PoolError) return { error: error.message, code: error.code, details: error.details };
  return { error: error instanceof Error ? error.message : String(error), code: 'internal', details: {} };
}

function lineOf(error: unknown, { command, remedy = 'check that the service is running' }: ErrorFormat): string {
  if (error instanceof ApiError) {
    return `${oneLine(command ? messageOf(error, command) : error.message)} (${error.code})`;
  }
  if (error instanceof Unreachable) {
    if (error.cause instanceof TlsError) return oneLine(error.message);
    const repetition = `${LOST_ANSWER} ${command?.afterLostAnswer ?? 'repeat the command'}`;
    return oneLine(`${error.message}: ${error.isAnswerLost ? repetition : remedy}`);
  }
  if (error instanceof PoolError) return oneLine(error.message);
  return error instanceof Error ? (error.stack ?? error.message) : String(error); // any other error is a bug, so print its stack
}
