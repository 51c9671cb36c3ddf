// Setup's own lines in an environment file of systemd. They follow the user's lines, and so override those without changing them.
import { rmSync } from 'node:fs';
import { readTextIfExists, rewriteFile } from '../files.ts';

const BEGIN = '# Begin of ippool setup server, which rewrites these lines. Put your settings above them.';
const END = '# End of ippool setup server';
const BLOCK = /^# Begin of ippool setup server.*\n([^]*?)^# End of ippool setup server.*\n?/m;
const OWN_LINE = /^IPPOOL_(?:HOST|ALLOW_HOST|TLS_AUTO|TLS_NAME|REQUIRE_TOKEN|SERVER|CACERT)=.*\n/;

export type Variables = Readonly<Record<string, string>>;

/** Returns a file's text with setup's block replaced by these variables. Lines that the user has added inside the block move above it. */
export function textWith(path: string, variables: Variables): string {
  const users = (readTextIfExists(path) ?? '')
    .replace(BLOCK, (_, lines: string) => lines.replaceAll(new RegExp(OWN_LINE, 'gm'), ''))
    .replace(/(?<=[^\n])$/, '\n');
  const lines = Object.entries(variables).map(([name, value]) => `${name}=${value}\n`);
  return lines.length === 0 ? users : `${users}${BEGIN}\n${lines.join('')}${END}\n`;
}

export function writeOrRemove(path: string, text: string): void {
  if (text === '') rmSync(path, { force: true });
  else rewriteFile(path, text);
}
