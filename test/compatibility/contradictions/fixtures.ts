import { cpSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const FOLDER = fileURLToPath(new URL('.', import.meta.url));

export interface Listed {
  readonly id: string;
  readonly ip: string;
  readonly vm_id: string;
  readonly nic: string;
  readonly hostname?: string | null;
}

/** A data folder in which a release stored a contradiction. */
export interface Fixture {
  readonly release: string;
  readonly name: string;
  /** When the release stopped; milliseconds since 1970. */
  readonly at: number;
  /** What the release listed before it stopped. */
  readonly allocations: readonly Listed[];
  /** Its files without IDs, times, and checksums. Two releases, or two sequences, may have stored the same records. */
  readonly records: string;
  copyTo(dir: string): void;
}

export function fixtures(): Fixture[] {
  const releases = readdirSync(FOLDER).filter((name) => name.startsWith('fixture-v'));
  return releases.flatMap((release) =>
    readdirSync(join(FOLDER, release)).map((name) => {
      const path = join(FOLDER, release, name);
      const { at, allocations } = JSON.parse(readFileSync(join(path, 'answers.json'), 'utf8')) as Fixture;
      const copyTo = (dir: string) => cpSync(join(path, 'data'), dir, { recursive: true });
      return { release, name, at, allocations, records: recordsIn(join(path, 'data')), copyTo };
    }),
  );
}

function recordsIn(dir: string): string {
  const text = readdirSync(dir)
    .map((name) => readFileSync(join(dir, name), 'utf8'))
    .join('');
  return text.replaceAll(/"(?:created|prev|crc|request_id)":"[^"]*"|\bnet-\w{8}\b|\b\d{13}\b/g, '');
}
