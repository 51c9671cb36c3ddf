import { type Content, contentOf } from '../../importer/tables.ts';
import { readBytes, type Warn } from '../file.ts';

/** Reads a file, and recognizes its format. @throws PoolError `usage`, `import_refused` */
export function readContent(file: string, warn: Warn): Content {
  return contentOf(readBytes(file, 'FILE'), file, warn);
}
