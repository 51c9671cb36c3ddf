import { randomUUID } from 'node:crypto';
import { ProviderError } from '../error.ts';
import { type ProgramResult, runProgram } from '../program.ts';
import type { ProviderContext } from '../provider.ts';

/** What a command has printed for each object. */
export interface Printed {
  /** By UUID. */
  readonly outputs: ReadonlyMap<string, string>;
  /** A command has failed, as when its object has just been deleted. */
  readonly isPartial: boolean;
}

/** Commands of one process. They are one argument, of which Linux permits 128 KiB; each takes about 100 bytes. */
const BATCH = 500;
const UUID = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;
/** virsh exits with 1 whatever has failed, so that its text is all there is to go by. */
const REFUSAL = /denied|authenticat|verification failed|certificate|no connection driver/i;

/** Reads a hypervisor with virsh, over a connection that libvirt itself keeps from changing anything. */
export class Virsh {
  readonly #uri: string;
  readonly #context: ProviderContext;

  constructor(uri: string, context: ProviderContext) {
    // SSH then asks nothing: it refuses a host that is not in known_hosts.
    this.#uri = uri.includes('+ssh:') ? `${uri}?no_tty=1` : uri;
    this.#context = context;
  }

  /** The UUIDs of all networks or of all domains, whether they are active or not; sorted. */
  async uuids(command: 'net-list' | 'list', signal: AbortSignal): Promise<string[]> {
    const { stdout } = await this.run(command, `${command} --all --uuid`, signal);
    return stdout
      .split(/\s+/)
      .filter((word) => UUID.test(word))
      .sort();
  }

  /** Runs a command for each of these objects, in one process for up to 500 of them. */
  async each(command: string, uuids: readonly string[], signal: AbortSignal): Promise<Printed> {
    // The owner of a domain can put any text into its metadata, but cannot guess this.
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
    const { environment } = this.#context;
    const args = ['--readonly', '--quiet', '--connect', this.#uri, script];
    return this.#context.call(operation, signal, async (attempt) => {
      const result = await runProgram({
        program: 'virsh',
        args,
        package: 'libvirt-clients',
        environment,
        signal: attempt,
      });
      if (result.isSuccess) return result;
      const reason = errorsIn(result.stderr);
      throw new ProviderError(REFUSAL.test(reason) ? 'denied' : 'transient', `virsh ${operation} fails: ${reason}`);
    });
  }
}

function errorsIn(stderr: string): string {
  return [...stderr.matchAll(/^error: (.*)/gm)].map(([, text]) => text).join('; ');
}
