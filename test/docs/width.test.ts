import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { describe, it } from 'node:test';
import { pageText } from '../support/page.ts';

const COLUMNS = 80;
const ROOT = new URL('../../', import.meta.url);
const BLOCK = /^ *```(?<language>\w*).*\n(?<content>[^]*?)^ *```$/gm;
/** Matches a line with a single word, such as a URL, which cannot be broken. */
const ONE_WORD = /^ *\S+(?: \\)?$/;

/** Returns the lines of a page's commands, without their output. */
function commandLines(text: string): string[] {
  return [...text.matchAll(BLOCK)].flatMap(({ groups: { language = '', content = '' } = {} }) => {
    if (['sh', 'shell', 'bash'].includes(language)) return content.split('\n').filter((line) => !/^ *# >/.test(line));
    // Other blocks may show a command beside its output.
    const commands = content.match(/^(?:\$|curl|ippool|npm|RUN) (?:.*\\\n)*.*/gm) ?? [];
    return commands.flatMap((command) => command.split('\n'));
  });
}

describe('the commands in code blocks', () => {
  it(`the commands in the manual's code blocks fit in ${COLUMNS} columns`, () => {
    const below = (folder: string) =>
      readdirSync(new URL(folder, ROOT), { recursive: true, encoding: 'utf8' }).map((name) => folder + name);
    const files = [
      ...readdirSync(ROOT),
      'site/index.md',
      'test/README.md',
      'test/bench/README.md',
      ...['docs/', 'config/', 'examples/'].flatMap(below),
    ];
    const lines = files
      .filter((file) => file.endsWith('.md'))
      .flatMap((page) => commandLines(pageText(page)).map((line) => ({ page, line })));
    assert.notEqual(lines.length, 0);
    assert.deepEqual(
      lines
        .filter(({ line }) => line.length > COLUMNS && !ONE_WORD.test(line))
        .map(({ page, line }) => `${page}: ${line}`),
      [],
    );
  });
});
