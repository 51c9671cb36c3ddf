// One shell or environment file may serve the server, the commands, and the scripts, so a variable must mean the same to all of them.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { SERVE_SETTINGS } from '../../src/config/settings.ts';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));

const fileAt = (name: string) => ({ name, text: readFileSync(join(ROOT, name), 'utf8') });

/** Returns the path and the text of each file below these folders whose path matches. */
function filesIn(folders: readonly string[], path: RegExp) {
  return folders
    .flatMap((folder) => readdirSync(join(ROOT, folder), { recursive: true }).map((name) => join(folder, name)))
    .filter((name) => path.test(name))
    .map(fileAt);
}

function variablesIn(folders: readonly string[], path: RegExp, pattern: RegExp): string[] {
  const names = filesIn(folders, path).flatMap(({ text }) => Array.from(text.matchAll(pattern), ([, name]) => name));
  return [...new Set(names)].sort();
}

const variableOf = (name: string) => `IPPOOL_${name.toUpperCase().replaceAll('-', '_')}`;
const shared = (some: readonly string[], others: readonly string[]) => some.filter((name) => others.includes(name));

const server = () => [...SERVE_SETTINGS.map(({ name }) => variableOf(name)), 'IPPOOL_CONFIG'];
/** The shipped scripts, the agent's hooks, and the examples. */
const scripts = () =>
  variablesIn(['config', 'examples'], /\.(?:sh|ts)$|cni\/ippool$/, /(?:\$\{?|\benv\.)(IPPOOL_\w+)/g);
/** The commands, including the agent. The help of the connection flags names those that the code derives from a flag's name. */
const commands = () => variablesIn(['src/cli'], /\/(?:connect\/.*|command|agent)\.ts$/, /\b(IPPOOL_[A-Z_]*[A-Z])\b/g);

describe('the meanings of a variable', () => {
  it("the scripts read none of the server's variables, except to refuse a former name", () => {
    assert.deepEqual(shared(scripts(), server()), ['IPPOOL_NETWORK']);
    // vm-hook.sh appends the number of an interface.
    assert.deepEqual(
      server().filter((name) => /^IPPOOL_NETWORK_\d/.test(name)),
      [],
    );
  });

  it('the scripts and the commands share only the way to the service', () => {
    // Each side reads the other's IPPOOL_SERVER or IPPOOL_URL only to warn that it has no effect.
    const expected = ['IPPOOL_CACERT', 'IPPOOL_SERVER', 'IPPOOL_TOKEN', 'IPPOOL_URL'];
    assert.deepEqual(shared(scripts(), commands()), expected);
  });

  it("the commands connect with the server's variables only where those say how the server listens", () => {
    const expected = ['IPPOOL_HOST', 'IPPOOL_PORT', 'IPPOOL_SOCKET', 'IPPOOL_TLS_AUTO', 'IPPOOL_TLS_CERT'];
    assert.deepEqual(shared(commands(), server()), expected);
  });

  it('only the reference tells of a script that reads a variable of the server', () => {
    const pages = [...filesIn(['docs'], /^docs\/(?!reference\/).*\.md$/), fileAt('README.md')];
    const ambiguous = new RegExp(`\\b(?:${shared(scripts(), server()).join('|')})\\b`);
    const advice = pages.flatMap(({ name, text }) =>
      text
        .split(/\n\n|\n(?=[|-] )/)
        .filter((passage) => ambiguous.test(passage) && /\bhook\b|\bscripts?\b|\.sh\b|vms\//.test(passage))
        .map((passage) => `${name}: ${passage}`),
    );
    assert.deepEqual(advice, []);
  });
});
