import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { manualPage } from '../../src/cli/help/manual.ts';
import { MAIN } from '../support/server.ts';

// Completion and the manual page, in the real programs that read them.

const dir = mkdtempSync(join(tmpdir(), 'ippool-shells-'));
after(() => rmSync(dir, { recursive: true }));
writeFileSync(join(dir, 'ippool'), `#!/bin/sh\nexec "${process.execPath}" "${MAIN}" "$@"\n`);
chmodSync(join(dir, 'ippool'), 0o755);
mkdirSync(join(dir, 'folder'));
writeFileSync(join(dir, 'file.csv'), '');

function output(command: string, ...args: string[]): string {
  const env = { PATH: `${dir}:${process.env.PATH ?? ''}`, HOME: dir, TERM: 'dumb', LC_ALL: 'C.UTF-8', MANWIDTH: '80' };
  return execFileSync(command, args, { cwd: dir, env, encoding: 'utf8', timeout: 120_000 });
}

/** Why a test is skipped, or false. */
function missing(command: string): string | false {
  return spawnSync(command, ['--version']).error ? `${command} is not installed` : false;
}

const LINES: readonly [words: readonly string[], completed: readonly string[]][] = [
  [['netw'], ['network']],
  [
    ['reservation', ''],
    ['add', 'delete', 'list'],
  ],
  [['list', '--so'], ['--sort']],
  [
    ['list', '-o', ''],
    ['csv', 'json', 'name', 'table', 'wide'],
  ],
  [['--json', 'allocation', 'sh'], ['show']],
  [['help', 'jour'], ['journal']],
  [['completion', 'z'], ['zsh']],
  [['import', 'fi'], ['file.csv']],
  [['journal', 'verify', 'fo'], ['folder']],
];

describe('ippool completion', () => {
  it('command completion works in bash', { skip: missing('bash') }, () => {
    const calls = LINES.map(([words]) => `try ippool ${words.map((word) => `'${word}'`).join(' ')}`);
    const script = `source <(ippool completion bash)
try() { COMP_WORDS=("$@"); COMP_CWORD=$(($#-1)); _ippool 2>/dev/null; echo "\${COMPREPLY[*]}"; }
${calls.join('\n')}
try ippool list --sort = vm`;
    const lines = output('bash', '-c', script).trimEnd().split('\n');
    const sorted = lines.map((line) => line.split(' ').sort());
    assert.deepEqual(sorted, [...LINES.map(([, completed]) => completed), ['vm_id', 'vmid']]);
  });

  it('command completion works in fish', { skip: missing('fish') }, () => {
    for (const [words, completed] of LINES) {
      const script = `ippool completion fish | source; complete -C "ippool ${words.join(' ')}"`;
      const found = output('fish', '-c', script).trimEnd().split('\n');
      assert.deepEqual(found.map((line) => line.replace(/\/?(\t.*)?$/, '')).sort(), completed, words.join(' '));
    }
  });

  it('command completion works in zsh', { skip: missing('zsh') }, () => {
    // Its completion runs only in the line editor, which needs a terminal.
    const script = `zmodload zsh/zpty
zpty z zsh -f -i
expect() { local text; zpty -r z text "*$1*" || exit 1 }
zpty -w z 'PS1=; autoload -Uz compinit; compinit -u -D; source <(ippool completion zsh); echo REA""DY'
expect READY
zpty -w -n z $'ippool netw\\t'
expect network
zpty -w -n z $'upd\\t'
expect update
print complete
zpty -d z`;
    assert.match(output('zsh', '-f', '-c', script), /complete/);
  });
});

describe('ippool man', () => {
  const fail = () => Promise.reject(new Error('It only has a description'));
  const page = join(dir, 'ippool.1');

  it('man displays the generated manual page', { skip: missing('man') }, () => {
    writeFileSync(page, output('ippool', 'man'));
    const text = output('man', page);
    assert.match(text, /^NAME\n +ippool - give every VM/m);
    assert.match(text, /^ +ippool network add \[cidr\]$/m);
    assert.match(text, /^ +-k, --count value\n/m);
    assert.match(text, /^ +75 +Try again later$/m);
  });

  it('the manual page has no text that groff mistakes for a formatting request', () => {
    const [, , ...lines] = manualPage(
      [{ words: 'x', group: 'Shell', help: "'a' .b", flags: [], run: fail }],
      '1',
    ).split('\n');
    assert.ok(lines.includes("\\&'a' .b."), lines.join('\n'));
  });

  it('mandoc finds no error in the manual page', { skip: missing('mandoc') }, () => {
    writeFileSync(page, output('ippool', 'man'));
    assert.equal(output('mandoc', '-T', 'lint', '-W', 'error', page), '');
  });
});
