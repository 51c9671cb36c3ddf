import assert from 'node:assert/strict';
import { it } from 'node:test';
import { piecesOf } from '../../../src/provider/neighbor/table.ts';

it('the JSON output of "ip neighbor" is split into small valid pieces, even if an interface name looks like JSON', () => {
  for (const length of [0, 1, 2000]) {
    const table = Array.from({ length }, (_, n) => ({ dst: `fd00::${n}`, dev: '},{"dst":},{', state: ['STALE'] }));
    const pieces = [...piecesOf(`${JSON.stringify(table)}\n`)];
    assert.deepEqual(
      pieces.flatMap((piece) => JSON.parse(piece) as object[]),
      table,
    );
    assert.ok(pieces.every((piece) => piece.length < 17_000));
  }
});
