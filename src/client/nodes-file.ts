// The file that keeps the known nodes across restarts.
import { readFileSync, rmSync } from 'node:fs';
import { replaceFileSync } from '../base/process/replace-file.ts';
import { type KnownNode, preferredUrls } from './known-nodes.ts';

const VERSION = 1;

/**
 * Returns the saved nodes, or else the given URLs. The file is only a cache, so it counts as absent if it is unreadable, or if an operator
 * has changed the given URLs since it was written.
 */
export function readNodes(path: string, given: readonly string[]): readonly KnownNode[] {
  try {
    const file = JSON.parse(readFileSync(path, 'utf8')) as { version: unknown; given: unknown; nodes: KnownNode[] };
    const isCurrent = file.version === VERSION && JSON.stringify(file.given) === JSON.stringify(given);
    if (isCurrent && file.nodes.length > 0 && file.nodes.every(hasUrls)) return file.nodes;
  } catch {
    // Ignore an unreadable file, because the service will list its nodes again.
  }
  return given.map((url) => ({ urls: [url] }));
}

/** Saves the nodes if they have changed. A single server at the given URL needs no file. @throws Error from the file system */
export function saveNodes(path: string, given: readonly string[], nodes: readonly KnownNode[]): void {
  const [only, other] = preferredUrls(nodes);
  if (other === undefined && given.length === 1 && given[0] === only) {
    rmSync(path, { force: true });
    return;
  }
  if (JSON.stringify(readNodes(path, given)) === JSON.stringify(nodes)) return;
  const text = JSON.stringify({ version: VERSION, given, nodes }, undefined, 2);
  // Several commands may save at the same time.
  replaceFileSync(path, `${text}\n`, { mode: 0o644, isShared: true });
}

function hasUrls({ urls }: KnownNode): boolean {
  return urls.length > 0 && urls.every((url) => typeof url === 'string' && URL.canParse(url));
}
