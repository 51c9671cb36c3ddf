import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cellOf, fit } from '../../src/cli/output/table.ts';

describe('fit', () => {
  const columns = [{ rank: 1 }, { rank: 3 }, { rank: 2, shrinksTo: 4 }];
  const rows = [
    ['IP', 'ID', 'Text'],
    ['10.0.0.1', 'abcdef', 'a long description'],
  ];
  const widths = (available: number) => fit(columns, rows, available).map(({ at, width }) => [at, width]);

  it('a table gives its last column the rest of the line', () => {
    assert.deepEqual(widths(60), [
      [0, 8],
      [1, 6],
      [2, 42],
    ]);
  });

  it('a table that is too wide shortens text first, and then drops the least important column', () => {
    assert.deepEqual(widths(22), [
      [0, 8],
      [1, 6],
      [2, 4],
    ]);
    assert.deepEqual(widths(21), [
      [0, 8],
      [2, 11],
    ]);
    assert.deepEqual(widths(13), [[0, 8]]);
  });

  it('in a narrow terminal, a CLI table truncates its second column to as few as 12 characters in order to keep two columns', () => {
    const owners = [{ rank: 1 }, { rank: 2, shrinksTo: 36 }, { rank: 3 }];
    const cells = [['', '', ''], ['2001:db8::1', '7d3f9b1e-8f5c-4a58-9b6e-0d1c2b3a4f51', 'x']]; // prettier-ignore
    const found = (available: number) => fit(owners, cells, available).map(({ width }) => width);
    assert.deepEqual([found(52), found(51), found(25), found(24)], [[11, 36, 1], [11, 38], [11, 12], [11]]);
  });

  it('a narrow table shows as many columns in full as it can', () => {
    const shrinking = [{ rank: 1, shrinksTo: 3 }, { rank: 2, shrinksTo: 3 }, { rank: 3 }];
    const cells = [['', '', ''], ['1234567890', '123456', 'x']]; // prettier-ignore
    const found = fit(shrinking, cells, 18).map(({ width }) => width);
    assert.deepEqual(found, [7, 6, 1]);
  });

  it('a CLI table that must truncate two long columns divides the available width equally between them', () => {
    const shrinking = [{ rank: 1, shrinksTo: 3 }, { rank: 2, shrinksTo: 3 }]; // prettier-ignore
    const cells = [['', ''], ['x'.repeat(40), 'y'.repeat(30)]]; // prettier-ignore
    assert.deepEqual(fit(shrinking, cells, 22).map(({ width }) => width), [10, 10]); // prettier-ignore
  });

  it('a table gives each column its full width if the line has no limit', () => {
    assert.deepEqual(widths(Infinity).at(-1), [2, 18]);
  });

  it('a CLI table that is too wide drops equally important columns one at a time, and always leaves at least one column', () => {
    const equal = [{ rank: 1 }, { rank: 1 }, { rank: 1 }];
    const found = fit(equal, [['', '', ''], ['123456', '123456', '123456']], 14); // prettier-ignore
    assert.deepEqual([found.length, fit(equal, rows, 5).length], [2, 1]);
  });

  it('a table never exceeds the line width, even with a single column', () => {
    for (let available = 1; available < 70; available++) {
      const sum = widths(available).reduce((total, [, width = 0]) => total + width + 2, -2);
      assert.ok(sum <= available, `${sum} of ${available}`);
    }
  });

  it('a table omits columns without values', () => {
    assert.deepEqual(
      fit(columns, [rows[0]!, ['x', '', 'y']], 80).map(({ at }) => at),
      [0, 2],
    );
  });
});

describe('cellOf', () => {
  const cells: readonly [text: string, width: number, cell: string][] = [
    ['abc', 5, 'abc  '],
    ['abcdef', 5, 'abcd…'],
    ['日本語', 6, '日本語'],
    ['日本語', 5, '日本…'],
    ['日本語', 7, '日本語 '],
    ['Zoë', 4, 'Zoë '],
  ];
  for (const [text, width, cell] of cells) {
    it(`a CLI table pads or truncates the text ${text} to exactly ${width} terminal columns`, () =>
      assert.equal(cellOf(text, width, false), cell));
  }

  it('a table cell aligns numbers to the right', () => assert.equal(cellOf('12', 4, true), '  12'));
});
