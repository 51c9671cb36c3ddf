import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';

/** A line of `virsh event`. It has the name of the domain, but not its UUID. */
export interface LibvirtEvent {
  readonly name: string;
  /** Such as `Defined`, `Undefined`, `Stopped`, `device-added`, and `device-removed`. */
  readonly kind: string;
  /** For `Stopped`, such as `Destroyed`, `Migrated`, `Saved`, and `Snapshot`. */
  readonly detail: string;
}

export interface LibvirtEventListener {
  /** Called when the connection is established. Any earlier events are lost. */
  connected(): void;
  event(event: LibvirtEvent): void;
}

/**
 * Matches an event. Older versions of virsh do not quote the name, which may contain anything but a line break, so the name ends at the
 * last colon.
 */
const LINE = /^event '(lifecycle|device-added|device-removed)' for domain (?:'(.*)'|(.*)): (\S+) ?([^:]*)$/s;

export function parseEvent(line: string): LibvirtEvent | undefined {
  const [, type, quoted, plain = '', word = '', rest = ''] = LINE.exec(line) ?? [];
  if (type === undefined) return undefined;
  const name = quoted ?? plain;
  return type === 'lifecycle' ? { name, kind: word, detail: rest } : { name, kind: type, detail: '' };
}

/** Follows the events of all domains until the connection ends or the signal is aborted. @returns why it has ended */
export async function followEvents(
  uri: string,
  PATH: string | undefined,
  listener: LibvirtEventListener,
  signal: AbortSignal,
): Promise<string> {
  // `event` prints nothing until something happens, so the output of `uri` signals that the connection is up.
  const args = ['--quiet', '--readonly', '--connect', uri, 'uri; event --all --loop'];
  const child = spawn('virsh', args, { env: { PATH, LC_ALL: 'C' }, stdio: ['ignore', 'pipe', 'pipe'] });
  // Kill the child by hand, because spawn's `signal` option would leak a listener whenever virsh is missing.
  const kill = () => child.kill();
  signal.addEventListener('abort', kill);
  createInterface({ input: child.stdout }).on('line', (line) => {
    const event = parseEvent(line);
    if (event) listener.event(event);
    else if (line === uri) listener.connected();
  });
  try {
    const [stderr] = await Promise.all([text(child.stderr), once(child, 'close')]);
    return [...stderr.matchAll(/^error: (.*)/gm)].at(-1)?.[1] ?? 'virsh has ended';
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    return code === 'ENOENT' ? 'virsh is not installed: apt-get install libvirt-clients' : message;
  } finally {
    signal.removeEventListener('abort', kill);
  }
}
