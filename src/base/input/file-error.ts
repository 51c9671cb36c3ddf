import { PoolError } from '../errors.ts';

/** The remedy for a file in a format that ippool does not read. */
export const CSV_REMEDY = 'put the addresses into a CSV file with a header such as ip,hostname';

/** Receives warnings about how a file was read. */
export type Warn = (text: string) => void;

/** The error for a file as a whole. @param problem continues a sentence that begins with the name of the file */
export function fileError(file: string, problem: string, cause?: unknown): PoolError {
  return new PoolError('import_refused', `${file} ${problem}`, { field: 'FILE' }, cause);
}

/** The error for a line of a file, counted from 1. @param problem continues a sentence that begins with "line 7" */
export function lineError(file: string, line: number, problem: string): PoolError {
  return new PoolError('import_refused', `${file}: line ${line} ${problem}`, { field: 'FILE', line });
}

/**
 * Runs a file reader. An unexpected error has a message meant for programmers, so it is replaced by an error about the file.
 *
 * @throws PoolError of the reader, or `import_refused`
 */
export function reading<T>(file: string, read: () => T): T {
  const refuse = (error: unknown): never => {
    if (error instanceof PoolError) throw error;
    throw fileError(
      file,
      'cannot be read: it is damaged, or has a form that ippool does not know. Save or export it again',
      error,
    );
  };
  try {
    const result = read();
    return result instanceof Promise ? (result.catch(refuse) as T) : result;
  } catch (error) {
    return refuse(error);
  }
}

/** Quotes the beginning of a text from a file, for a message. */
export function quotedExcerpt(text: string): string {
  return `"${text.length > 60 ? `${text.slice(0, 60)}…` : text}"`;
}
