import { contentOf, type FileContent } from '../../importer/rows/tables.ts';
import { readBytes } from '../input/file.ts';

/** Reads a file, and recognizes its format. @throws PoolError `usage`, `import_refused` */
export function readContent(file: string): FileContent {
  return contentOf(readBytes(file, 'FILE'), file);
}
