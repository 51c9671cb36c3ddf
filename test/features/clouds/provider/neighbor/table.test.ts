import assert from 'node:assert/strict';
import { it } from 'node:test';
import { piecesOf } from '../../../../../src/features/clouds/provider/neighbor/table.ts';

it('a large JSON array from "ip neighbor" is split into small arrays for parsing, even if an interface name contains JSON syntax', () => {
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
