import { TlsError } from '../../client/tls-error.ts';
import { type Diagnosis, problem } from './diagnosis.ts';

/** Turns a connection error into a diagnosis. @param remedy ignored for a TLS error whose message already ends with a remedy */
export function connectionProblem(about: string, { message, cause }: Error, remedy: string): Diagnosis {
  if (!(cause instanceof TlsError) || !cause.message.includes(': ')) return problem(about, message, remedy);
  const end = message.lastIndexOf(': ');
  return problem(about, message.slice(0, end), message.slice(end + 2));
}
