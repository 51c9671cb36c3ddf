import { randomUUID } from 'node:crypto';
import { rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ProviderError } from '../../provider-error.ts';
import { type ProgramResult, type ProgramRun, runProgram } from '../program.ts';

interface VirshContext extends Pick<ProgramRun, 'environment'> {
  /** Runs one read, with the caller's time limit and retries. */
  call<T>(operation: string, signal: AbortSignal, send: (signal: AbortSignal) => Promise<T>): Promise<T>;
}

/** The output of a virsh command that was run for each of several networks or domains. */
export interface Printed {
  /** The output by the UUID of the object. */
  readonly outputs: ReadonlyMap<string, string>;
  /** Set if a command failed, for example because its object had just been deleted. */
  readonly isPartial: boolean;
}

/** The maximum number of commands per virsh process. They form one argument, which Linux limits to 128 KiB; each takes about 100 bytes. */
const BATCH = 500;
export const UUID = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;
/** virsh exits with 1 for every failure, so only its message shows whether access was refused. */
const REFUSAL = /denied|authenticat|verification failed|certificate|no connection driver/i;
/** The messages with which libvirtd rejects a change (virerror.c). Any other error may be a connection that broke after the change. */
const REJECTION =
  /operation (?:failed|forbidden|is not valid)|XML error|unsupported configuration|invalid argument|already in use|firewall rules|Check the host setup/;

/** Runs virsh. Reads use a read-only connection, which libvirt itself enforces. */
export class Virsh {
  readonly #uri: string;
  readonly #context: VirshContext;

  constructor(uri: string, context: VirshContext) {
    // With `no_tty`, SSH never prompts, and refuses a host that is not in known_hosts.
    this.#uri = uri.includes('+ssh:') ? `${uri}?no_tty=1` : uri;
    this.#context = context;
  }

  /** Returns the sorted UUIDs of networks or domains. By default, this includes inactive ones. */
  async uuids(command: 'net-list' | 'list', signal: AbortSignal, options = '--all'): Promise<string[]> {
    const { stdout } = await this.run(command, `${command} ${options} --uuid`, signal);
    return stdout
      .split(/\s+/)
      .filter((word) => UUID.test(word))
      .sort();
  }

  /** Runs a command for each of these objects, in one process for up to 500 of them. */
  async each(command: string, uuids: readonly string[], signal: AbortSignal): Promise<Printed> {
    // The separator is random, because the owner of a domain can put any text into its metadata.
    const separator = randomUUID();
    const outputs = new Map<string, string>();
    let isPartial = false;
    for (let start = 0; start < uuids.length; start += BATCH) {
      const batch = uuids.slice(start, start + BATCH);
      const script = batch.map((uuid) => `${command} ${uuid}; echo ${separator}`).join('; ');
      const { stdout, stderr } = await this.run(command, script, signal);
      const parts = stdout.split(separator);
      batch.forEach((uuid, at) => outputs.set(uuid, parts[at]?.trim() ?? ''));
      // virsh continues after a command that fails, and exits with the code of the last one.
      isPartial ||= errorsIn(stderr) !== '';
    }
    return { outputs, isPartial };
  }

  /** @throws ProviderError if there is no connection, or if the last command of the script fails */
  run(operation: string, script: string, signal: AbortSignal): Promise<ProgramResult> {
    return this.#context.call(operation, signal, async (attempt) => {
      const result = await this.#spawn(['--readonly', script], attempt);
      if (result.isSuccess) return result;
      const reason = errorsIn(result.stderr);
      throw new ProviderError(REFUSAL.test(reason) ? 'denied' : 'transient', `virsh ${operation} failed: ${reason}`);
    });
  }

  /** Runs one command that changes a network, once. @throws ProviderError as `ProviderCall.send` does */
  async change(command: string, uuid: string, signal: AbortSignal): Promise<void> {
    requireSuccess(command, await this.#spawn([command, '--network', uuid], signal));
  }

  /** Defines a network, without retries. The XML goes through a file, because virsh cannot open the socket that Node gives it as stdin. */
  async define(xml: string, signal: AbortSignal): Promise<void> {
    const folder = this.#context.environment.TMPDIR ?? tmpdir();
    const file = `ippool-${randomUUID()}.xml`;
    await writeFile(join(folder, file), xml, { flag: 'wx', mode: 0o600 }).catch((error: unknown) => {
      const { code } = error as NodeJS.ErrnoException;
      throw new ProviderError('denied', `The definition cannot be written to ${folder} (${code}): set TMPDIR`);
    });
    try {
      requireSuccess('net-define', await this.#spawn(['net-define', '--file', file], signal, folder));
    } finally {
      await rm(join(folder, file), { force: true });
    }
  }

  #spawn(words: readonly string[], signal: AbortSignal, folder?: string): Promise<ProgramResult> {
    // Without this check, the program would start despite an aborted signal, and might act before it is killed.
    signal.throwIfAborted();
    const { environment } = this.#context;
    const args = ['--quiet', '--connect', this.#uri, ...words];
    return runProgram({ program: 'virsh', args, package: 'libvirt-clients', environment, folder, signal });
  }
}

function requireSuccess(command: string, { isSuccess, stderr }: ProgramResult): void {
  if (isSuccess) return;
  const reason = errorsIn(stderr);
  const isRefused = REFUSAL.test(reason) || REJECTION.test(reason);
  const failure = reason.includes('Network not found') ? 'gone' : isRefused ? 'denied' : 'transient';
  throw new ProviderError(failure, `virsh ${command} failed: ${reason}`);
}

function errorsIn(stderr: string): string {
  return [...stderr.matchAll(/^error: (.*)/gm)].map(([, text]) => text).join('; ');
}
