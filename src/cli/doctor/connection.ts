import { TlsError } from '../../client/tls-error.ts';
import { type Diagnosis, problem } from './diagnosis.ts';

/** Turns a connection error into a diagnosis. @param remedy ignored for a TLS error whose message already ends with a remedy */
export function connectionProblem(about: string, { message, cause }: Error, remedy: string): Diagnosis {
  const own = cause instanceof TlsError ? cause.remedy : undefined;
  return own === undefined ? problem(about, message, remedy) : problem(about, message.replace(`: ${own}`, ''), own);
}
