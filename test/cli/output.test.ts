import assert from 'node:assert/strict';
import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import { describe, it } from 'node:test';
import { Output } from '../../src/cli/output/output.ts';
import type { ListLayout } from '../../src/cli/output/table.ts';
import type { ListView } from '../../src/cli/output/view.ts';

interface Thing {
  readonly name: string;
  readonly size: number;
}

const LISTED: ListLayout<Thing> = {
  none: 'No things.',
  nameOf: ({ name }) => name,
  columns: [
    { name: 'name', head: 'Name', rank: 1, cell: ({ name }) => name },
    {
      name: 'size',
      head: 'Size',
      rank: 2,
      right: true,
      cell: ({ size }) => String(size),
      exact: ({ size }) => `${size}.0`,
    },
  ],
};
const THINGS = [
  { name: 'a', size: 5 },
  { name: '', size: 12_345 },
];

/** The text that an output writes, into a pipe or a terminal of a width. */
async function written(
  use: (out: Output) => Promise<void>,
  { columns, ...view }: Partial<ListView> & { readonly columns?: number } = {},
): Promise<string> {
  const terminal = columns === undefined ? {} : { isTTY: true, columns };
  const sink = Object.assign(new PassThrough({ highWaterMark: 16 }), terminal);
  let text = '';
  sink.on('data', (chunk: Buffer) => (text += chunk.toString()));
  await use(new Output({ stdout: sink, stderr: sink }, { format: 'table', ...view }));
  sink.end();
  return text;
}

const listed = (view?: Parameters<typeof written>[1], things: readonly Thing[] = THINGS) =>
  written((out) => out.list(things, LISTED), view);

describe('output.list', () => {
  it('a list writes the rows that have arrived together, before it waits for more, warns, or fails', async () => {
    const writes: string[] = [];
    const sink = new PassThrough().on('data', (chunk: Buffer) => writes.push(chunk.toString()));
    const out = new Output({ stdout: sink, stderr: sink }, { format: 'name' });
    const things = (...names: string[]) => names.map((name) => ({ name, size: 0 }));

    async function* arriving() {
      yield* things('a', 'b');
      await once(sink, 'data');
      yield* things('c', 'd');
      out.note('note');
      yield* things('e', 'f');
      throw new Error('interrupted');
    }

    await assert.rejects(out.list(arriving(), LISTED), /interrupted/);
    assert.deepEqual(writes, ['a\nb\n', 'c\nd\n', 'note\n', 'e\nf\n']);
  });

  it('a long list that never waits, such as a sorted one, is not collected into one string', async () => {
    const sizes: number[] = [];
    const sink = new PassThrough().on('data', (chunk: Buffer) => sizes.push(chunk.length));
    const things = Array.from({ length: 300 }, () => ({ name: 'x'.repeat(999), size: 0 }));
    await new Output({ stdout: sink, stderr: sink }, { format: 'name' }).list(things, LISTED);
    assert.ok(Math.max(...sizes) < 100_000, sizes.join());
    assert.equal(
      sizes.reduce((sum, size) => sum + size),
      300_000,
    );
  });

  it('the CLI replaces control characters in CSV output with "?" in a terminal, but leaves them unchanged in a pipe', async () => {
    const things = [{ name: 'a\u001b[2J\rb', size: 1 }];
    assert.equal(await listed({ format: 'csv', columns: 80 }, things), 'name,size\n"a?[2J?b",1.0\n');
    assert.equal(await listed({ format: 'csv' }, things), 'name,size\n"a\u001b[2J\rb",1.0\n');
  });

  it('when its output is piped, the CLI prints a table with aligned columns and "-" in empty cells', async () => {
    assert.equal(await listed(), 'Name   Size\na         5\n-     12345\n');
  });

  it("the CLI hides a table's empty column in a terminal, but prints the column when the output is piped", async () => {
    const nameless = [{ name: '', size: 5 }];
    assert.doesNotMatch(await listed({ columns: 80 }, nameless), /Name/);
    assert.match(await listed({ columns: 80 }), /Name/);
    assert.equal(await listed({}, nameless), 'Name  Size\n-        5\n');
  });

  it('with JSON output, the CLI prints a list as an array with one item per line', async () => {
    assert.equal(await listed({ format: 'json' }), '[\n{"name":"a","size":5},\n{"name":"","size":12345}\n]\n');
    assert.deepEqual(JSON.parse(await listed({ format: 'json' }, [])), []);
  });

  it('the CLI prints a list as CSV with the output format "csv", and as one name per line with the format "name"', async () => {
    assert.equal(await listed({ format: 'csv' }), 'name,size\na,5.0\n,12345.0\n');
    assert.equal(await listed({ format: 'name' }), 'a\n\n');
  });

  it('the CLI says that a list is empty in table output, but prints no such message with -o csv or -o name', async () => {
    assert.equal(await listed({}, []), 'No things.\n');
    assert.equal(await listed({ format: 'name' }, []), '');
    assert.equal(await listed({ format: 'csv' }, []), 'name,size\n');
  });

  it('the CLI can sort a list in natural order (vm-9 before vm-10), reverse it, and limit the number of rows', async () => {
    const things = ['vm-10', 'vm-9', '10.0.0.10', '10.0.0.9', 'fd00::10', 'fd00::a'].map((name, size) => ({
      name,
      size,
    }));
    const names = (view: Partial<ListView>, some = things) => listed({ format: 'name', ...view }, some);
    assert.equal(await names({ sort: 'name' }, things.slice(0, 2)), 'vm-9\nvm-10\n');
    assert.equal(await names({ sort: 'name' }, things.slice(2)), '10.0.0.9\n10.0.0.10\nfd00::a\nfd00::10\n');
    assert.equal(await names({ sort: 'size', isReverse: true, limit: 1 }), 'fd00::a\n');
    assert.equal(await names({ isReverse: true, limit: 2 }), 'fd00::a\nfd00::10\n');
    assert.equal(await names({ limit: 1 }), 'vm-10\n');
  });

  it('when the CLI sorts a list by a column, rows with no value in that column come last, even in reverse order', async () => {
    const things = ['', 'b', 'a'].map((name, size) => ({ name, size }));
    const sizes = async (isReverse: boolean) =>
      (JSON.parse(await listed({ format: 'json', sort: 'name', isReverse }, things)) as Thing[]).map(
        ({ size }) => size,
      );
    assert.deepEqual([await sizes(false), await sizes(true)], [[2, 1, 0], [1, 2, 0]]); // prettier-ignore
  });

  it('the CLI sorts all 9,000 rows of a list before it applies a limit, and so keeps the right three rows', async () => {
    const many = Array.from({ length: 9000 }, (_, at) => ({ name: `vm-${(at * 7919) % 9000}`, size: 1 }));
    assert.equal(await listed({ format: 'name', sort: 'name', limit: 3 }, many), 'vm-0\nvm-1\nvm-2\n');
  });

  it('the CLI prints all 2,500 rows of a long table, and aligns the columns of the last row', async () => {
    const many = Array.from({ length: 2500 }, (_, size) => ({ name: 'x', size }));
    const lines = (await listed({}, many)).split('\n');
    assert.equal(lines.length, 2502);
    assert.equal(lines[2500], 'x     2499');
  });

  it("control characters in a list that the CLI prints cannot move the terminal's cursor", async () => {
    const evil = [{ name: '\u001B[2J\u202Ex', size: 1 }];
    for (const view of [{}, { columns: 80 }]) {
      const text = await listed(view, evil);
      assert.doesNotMatch(text.replaceAll(/\u001B\[\d+m/g, ''), /[\u001B\u202E]/);
    }
  });
});

describe('output.value', () => {
  it('the CLI prints a single result as a title followed by its non-empty fields', async () => {
    const facts = [
      ['ID', 'x'],
      ['Name', ''],
    ] as const;
    assert.equal(await written((out) => out.value({}, 'Done', facts)), 'Done:\n  ID:          x\n');
    assert.equal(await written((out) => out.value({}, 'Done.')), 'Done.\n');
  });

  it("control characters in a single result that the CLI prints cannot move the terminal's cursor", async () => {
    const text = await written((out) => out.value({}, 'a\u001B[2J', [['Name', 'b\nc\u202E']]));
    assert.equal(text, 'a?[2J:\n  Name:        b?c?\n');
  });

  it('the CLI prints a single result as a JSON object if the output format is JSON', async () => {
    const text = await written((out) => out.value({ id: 'x' }, 'Done', [['ID', 'x']]), { format: 'json' });
    assert.deepEqual(JSON.parse(text), { id: 'x' });
  });
});
