import { MAX_EPOCH } from '../../../api/values/limits.ts';
import { MACHINE_MARK } from '../../../api/values/machine.ts';
import { NOTE_HEADER } from '../../../api/values/notes.ts';
import { invalid } from '../../../base/errors.ts';
import type { CallingAgent } from '../../../features/hypervisors/hosts/identity.ts';

const MAX_MARKS = 33;

interface Request {
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
}

/** Reads the version, machine, and notes of a host's agent from the request headers. @throws PoolError `invalid_request` */
export function agentOf(request: Request, host: string): CallingAgent {
  const version = headerOf(request, 'x-agent-version');
  if (version !== undefined && !/^[!-~]{1,64}$/.test(version)) {
    throw invalid('X-Agent-Version', 'it must be 1 to 64 ASCII characters without spaces, such as 3.0.0');
  }
  const machine = headerOf(request, 'x-machine')?.split(/ +/);
  if (machine && (machine.length > MAX_MARKS || !machine.every((mark) => MACHINE_MARK.test(mark)))) {
    const rule = `it must be 1 to ${MAX_MARKS} marks separated by spaces, each a kind and 8 to 64 hexadecimal digits, such as dmi:0123abcd`;
    throw invalid('X-Machine', rule);
  }
  return { host, version, machine, notes: headerOf(request, NOTE_HEADER.toLowerCase())?.split(' ') };
}

/** The epoch that a request sends. @throws PoolError `invalid_request` */
export function requestEpochOf(request: Request): number | undefined {
  const text = headerOf(request, 'x-epoch');
  if (text === undefined) return undefined;
  if (/^\d+$/.test(text) && Number(text) <= MAX_EPOCH) return Number(text);
  throw invalid('X-Epoch', `it must be a whole number from 0 to ${MAX_EPOCH}; send the epoch of the last response`);
}

/** Returns an empty header as an empty string. Treating it as absent would turn off its check. */
function headerOf({ headers }: Request, name: string): string | undefined {
  return headers[name]?.toString();
}
