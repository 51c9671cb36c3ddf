import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { mkdir } from 'node:fs/promises';
import { environment } from '../../../config/environment.ts';
import { NODE_REMOVED, PoolError } from '../../../base/errors.ts';
import { argumentsOf, folderOf, memberEnvironmentOf } from './arguments.ts';
import { beginningOf } from './bootstrap.ts';
import { needsGate, PeerGate } from './gate/gate.ts';
import { lostDataError } from './lost-data.ts';
import type { MemberSettings } from '../../../config/member-settings.ts';

/*
 * This folder runs a node's own etcd member, and manages the members of the etcd cluster. `MemberProcess` (below) starts and stops the
 * child process: bootstrap.ts decides whether it forms a new cluster or joins a running one, and arguments.ts builds its command line.
 * Certificates keep strangers out of the peer port, or else a gate does (gate/gate.ts).
 *
 * `EtcdMembership` (membership.ts) implements `Membership`: it lists, adds, promotes, and removes members through the calls in
 * member-calls.ts. quota.ts and space-watch.ts warn before a member's database is full.
 */

export interface MemberOptions extends MemberSettings {
  /** Called when the member exits although nobody stopped it. */
  readonly fatal: (error: PoolError) => void;
  readonly log: (level: 'info' | 'warn', facts: object, message: string) => void;
  /** A monotonic clock, in milliseconds. */
  readonly clock: () => number;
}

/** Time for transferring leadership and closing the database. Then the member is killed, which loses no data. */
const STOP_MS = 2000;
const REPEAT_MS = 10_000;
/** The maximum number of distinct messages that are tracked to suppress repeats. */
const MAX_MESSAGES = 100;
const EXIT_NO_COMMAND: readonly number[] = [126, 127];
/** The message that etcd logs before it exits once it has been removed from the cluster, and at every later start with the same data. */
const REMOVED = /^server error: the member has been permanently removed/;
/** The messages with which etcd exits if the other members remember more of this member than its folder has. */
const DATA_LOST =
  /Was the raft log corrupted, truncated, or lost|has already been bootstrapped|couldn't find local name/;

/**
 * A shell script that runs etcd and watches a pipe from ippool. A line on the pipe stops etcd with SIGTERM. The end of the pipe, which
 * occurs however ippool exits, kills etcd. So even after kill -9 of ippool, no etcd is left holding the data and the ports.
 * prctl(PR_SET_PDEATHSIG) would do the same, but Node cannot call it, and setpriv exists only in util-linux. With a PID file, the member
 * would keep running until the next start of ippool. NOTIFY_SOCKET is unset, or etcd would tell systemd that ippool is ready.
 */
const WATCHED = `
exec 3<&0 </dev/null
unset NOTIFY_SOCKET
"$@" 3<&- &
etcd=$!
{ read -r _ <&3 && kill -TERM "$etcd"; read -r _ <&3; kill -KILL "$etcd"; } 2>/dev/null &
watch=$!
exec 3<&-
wait "$etcd"
status=$?
kill -KILL "$watch" 2>/dev/null
exit "$status"
`;

/** The node's own etcd member, a child process. */
export class MemberProcess {
  readonly #options: MemberOptions;
  #child: ChildProcessByStdio<Writable, null, Readable> | undefined;
  #gate: PeerGate | undefined;
  #ended: Promise<void> = Promise.resolve();
  #isStopping = false;
  #isRemoved = false;
  #hasLostData = false;
  /** The last message of etcd, usually the reason for its exit. */
  #lastMessage = '';
  /** When each message was last logged. */
  readonly #loggedAt = new Map<string, number>();

  constructor(options: MemberOptions) {
    this.#options = options;
  }

  /** Resolves when the process runs, which may be before the member can vote. */
  async start(): Promise<void> {
    const { log } = this.#options;
    await mkdir(folderOf(this.#options), { recursive: true, mode: 0o700 }).catch((cause: unknown) => {
      const { message } = cause as Error;
      throw new PoolError(
        'usage',
        `Cannot create the data_dir of the cluster file: ${message}`,
        { field: 'data_dir' },
        cause,
      );
    });

    if (needsGate(this.#options)) this.#gate = await this.#openGate();
    const beginning = await beginningOf(this.#options, log);
    const links = await this.#gate?.link();
    if (this.#isStopping) return this.#gate?.close();

    const words = [this.#options.binary, ...argumentsOf(this.#options, beginning, links)];
    // Use a separate process group, so that Ctrl-C reaches only ippool, which finishes its requests before it stops etcd.
    const child = spawn('/bin/sh', ['-c', WATCHED, 'ippool-member', ...words], {
      stdio: ['pipe', 'ignore', 'pipe'],
      env: memberEnvironmentOf(this.#options, environment(), links),
      detached: true,
    });
    this.#child = child;

    child.stdin.on('error', () => undefined); // the process has ended, which `close` reports
    createInterface(child.stderr).on('line', (line) => this.#onLine(line));
    this.#ended = new Promise((resolve) => {
      child.on('error', (error) => {
        this.#lastMessage = error.message;
        resolve();
        this.#died(null);
      });
      child.on('close', (code) => {
        resolve();
        this.#died(code);
      });
    });

    log('info', { binary: this.#options.binary, ...beginning }, 'started the etcd member of this node');
  }

  async #openGate(): Promise<PeerGate> {
    const { file, fatal } = this.#options;
    const failure = (cause: unknown) => {
      const text = `The etcd member of this node (node ${file.node_id}) cannot serve ${file.raft_addr}: ${(cause as Error).message}`;
      return new PoolError('member_ended', text, { node_id: file.node_id }, cause);
    };
    try {
      return await PeerGate.open(this.#options, {
        warn: (text) => this.#warn(text),
        failed: (error) => fatal(failure(error)),
      });
    } catch (error) {
      throw failure(error);
    }
  }

  /** Stops etcd, and resolves when the process has exited. It is killed if it takes longer than 2 s. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    await this.#stopChild();
    // A leader needs its gate to hand over to another member.
    await this.#gate?.close();
  }

  async #stopChild(): Promise<void> {
    const child = this.#child;
    if (!child) return;
    child.stdin.write('stop\n');
    const late = setTimeout(() => child.stdin.end(), STOP_MS);
    await this.#ended;
    clearTimeout(late);
    child.stdin.destroy();
  }

  #onLine(line: string): void {
    let message = line;
    try {
      const { msg, error } = JSON.parse(line) as { msg?: string; error?: string };
      message = [msg, error].filter((part) => part !== undefined).join(': ');
    } catch {
      // etcd does not write every line as JSON
    }
    if (message === '') return;
    this.#lastMessage = message;
    this.#isRemoved ||= REMOVED.test(message);
    this.#hasLostData ||= DATA_LOST.test(message);
    this.#warn(`etcd: ${message}`);
  }

  /** A message may be repeated ten times a second, so this skips the repeats for ten seconds. */
  #warn(message: string): void {
    const now = this.#options.clock();
    if (now - (this.#loggedAt.get(message) ?? -REPEAT_MS) < REPEAT_MS) return;
    if (this.#loggedAt.size >= MAX_MESSAGES) this.#loggedAt.clear();
    this.#loggedAt.set(message, now);
    this.#options.log('warn', {}, message);
  }

  #died(code: number | null): void {
    if (this.#isStopping) return;
    this.#isStopping = true;

    const { binary, fatal, file } = this.#options;
    if (code !== null && EXIT_NO_COMMAND.includes(code)) {
      const remedy = 'install etcd (Debian: etcd-server), or set --etcd-binary to its path';
      fatal(new PoolError('usage', `--etcd-binary ${binary} cannot be run: ${remedy}`, { field: 'etcd-binary' }));
      return;
    }

    if (this.#isRemoved) {
      const remedy = file.tls_auto
        ? 'run ippool setup server --undo, or join again with the line from ippool cluster invite'
        : `to add it again, delete ${folderOf(this.#options)} and follow the steps for a new node`;
      const facts = { node_id: file.node_id };
      fatal(new PoolError('node_removed', `${NODE_REMOVED}: ${remedy}`, facts));
      return;
    }

    if (this.#hasLostData) {
      fatal(lostDataError(this.#options));
      return;
    }

    const why = this.#lastMessage === '' ? '' : `: ${this.#lastMessage}`;
    const what = `The etcd member of this node (node ${file.node_id}) exited with ${code ?? 'no code'}${why}`;
    fatal(new PoolError('member_ended', what, { node_id: file.node_id, exit_code: code }));
  }
}
