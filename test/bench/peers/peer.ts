import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import type { Place } from './place.ts';

/** One measurement. */
export interface Sample {
  /** Units a second. */
  readonly rate: number;
  /** CPU microseconds per unit, over all processes of the peer; NaN if unknown. */
  readonly cpu: number;
  /** The same for the client, if it is known. */
  readonly clientCpu?: number;
  /** The rate in the first second after a pause. `rate` is then that of the seconds that follow. */
  readonly firstRate?: number;
}

/** Keeps some callers busy for whole seconds. `units` counts their responses. */
export type Run = (callers: number, seconds: number) => Promise<Sample & { readonly units: number }>;

export interface Case {
  /** The kind of clients, or the initial state. */
  readonly load: string;
  /** Concurrent clients with one request each, compared with the same number for ippool. */
  readonly callers?: number;
  measure(): Promise<Sample>;
}

/** A running peer. */
export interface Peer {
  /** With its version if known. */
  readonly name: string;
  /** The unit that is counted, in a word or two. */
  readonly unit: string;
  /** One sentence for readers of the figures. */
  readonly note: string;
  readonly cases: readonly Case[];
  /** What survives a crash of the machine. Called after all measurements. */
  keeps(): Promise<string>;
  stop(): Promise<void>;
}

export interface PeerOptions {
  /** Whole seconds of one measurement of an open loop. */
  readonly seconds: number;
  /** Whole seconds for which the sustained rate is measured. */
  readonly sustained: number;
  readonly quick: boolean;
}

/** @throws Error with the reason if the peer is not available here */
export type StartPeer = (place: Place, options: PeerOptions) => Promise<Peer>;

const CALLERS = [1, 8, 32];

/**
 * One case for each number of callers. The pause before a case's first second is the turn of the other products.
 *
 * @param prepare runs before each measurement
 */
export function casesOf(run: Run, { sustained }: PeerOptions, prepare?: () => Promise<void>): Case[] {
  return CALLERS.map((callers) => ({
    load: `${callers} caller${callers === 1 ? '' : 's'}`,
    callers,
    measure: async () => {
      await prepare?.();
      const first = await run(callers, 1);
      return { ...(await run(callers, sustained)), firstRate: first.rate };
    },
  }));
}

/** Lets a server compile its code. */
export async function warmUp(run: Run, { quick }: PeerOptions): Promise<void> {
  if (!quick) await run(32, 6);
}

/** The threads of wrk and pgbench. */
export function threadsFor(callers: number): number {
  return Math.min(callers, 2);
}

/** Closes the IPC channel of a process, which then exits. */
export async function letGo(child: ChildProcess): Promise<void> {
  const exit = once(child, 'exit');
  child.disconnect();
  await exit;
}

export const DURABLE = 'on disk';

/** The first line of an error. */
export function messageOf(error: unknown): string {
  const text = error instanceof Error ? error.message : String(error);
  return text.split('\n')[0] ?? '';
}
