import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Document, isScalar, parse, visit, type YAMLMap, type YAMLSeq } from 'yaml';

const FOLDER = fileURLToPath(new URL('.', import.meta.url));

/** The recording of the previous release, with which the current code is compared. */
export const RECORDING = 'fixture-v2.0.0-e93866d4';

/** The name of the folder for a checkout. @param commit for a checkout without Git, such as an unpacked archive */
export function releaseOf(root: string, commit?: string): string {
  const hash = commit ?? execFileSync('git', ['rev-parse', 'HEAD'], { cwd: root, encoding: 'utf8' });
  return `fixture-v${versionOf(root)}-${hash.slice(0, 8)}`;
}

function versionOf(root: string): string {
  return (JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string }).version;
}

export function readFixture(part: string): unknown {
  return parse(readFileSync(join(FOLDER, RECORDING, `${part}.yaml`), 'utf8'), { maxAliasCount: -1 });
}

export function writeFixture(release: string, part: string, value: unknown): void {
  const document = new Document(shareRepeats(JSON.parse(JSON.stringify(value)), new Map()));
  // Inner collections without nested mappings fit on a line or a few.
  const inline = (_: unknown, node: YAMLMap | YAMLSeq) => {
    node.flow = node !== document.contents && node.items.every(isFlat);
  };
  visit(document, { Map: inline, Seq: inline });
  mkdirSync(join(FOLDER, release), { recursive: true });
  writeFileSync(join(FOLDER, release, `${part}.yaml`), document.toString({ lineWidth: 160 }));
}

function isFlat(item: unknown): boolean {
  return isScalar(item) || isScalar((item as { value?: unknown }).value);
}

/** Short values are easier to read than a reference to them. */
const MIN_SHARED_LENGTH = 70;

/** Makes equal values the same object, which YAML writes once with an anchor (`&a1`) and then refers to (`*a1`). */
function shareRepeats(value: unknown, seen: Map<string, unknown>): unknown {
  const text = JSON.stringify(value);
  if (typeof value !== 'object' || value === null || text.length < MIN_SHARED_LENGTH) return value;
  if (!seen.has(text)) {
    const entries = Object.entries(value).map(([key, child]) => [key, shareRepeats(child, seen)] as const);
    seen.set(text, Array.isArray(value) ? entries.map(([, child]) => child) : Object.fromEntries(entries));
  }
  return seen.get(text);
}
