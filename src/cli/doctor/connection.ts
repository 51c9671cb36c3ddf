import { TlsError } from '../../client/tls-error.ts';
import { type Diagnosis, problem } from './diagnosis.ts';

/** @param remedy not used for a TLS error whose message ends with a remedy of its own */
export function connectionProblem(about: string, { message, cause }: Error, remedy: string): Diagnosis {
  if (!(cause instanceof TlsError) || !cause.message.includes(': ')) return problem(about, message, remedy);
  const end = message.lastIndexOf(': ');
  return problem(about, message.slice(0, end), message.slice(end + 2));
}
