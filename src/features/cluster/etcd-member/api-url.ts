import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

// Saves the URL of the node's API for commands such as `cluster status`, because the port is a flag of `serve` and is not in cluster.json.

export const API_URL_FILE = 'api-url';

/** Writes the URL into the data folder. A failure is ignored: `cluster status` needs --server then. */
export async function noteApiUrl(dataDir: string, url: string): Promise<void> {
  // No certificate covers a wildcard address, so use the loopback address instead.
  const reachable = url.replace(/^https:\/\/(?:0\.0\.0\.0|\[::\]):/, 'https://127.0.0.1:');
  await writeFile(join(dataDir, API_URL_FILE), `${reachable}\n`).catch(() => undefined);
}

export function notedApiUrl(dataDir: string): string | undefined {
  try {
    return readFileSync(join(dataDir, API_URL_FILE), 'utf8').trim();
  } catch {
    return undefined;
  }
}
