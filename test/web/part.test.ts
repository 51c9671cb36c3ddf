import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MapPart } from '../../src/web/map/part.ts';

/** The labels of the second row, and of the first and the eleventh column. */
function labelsOf(cidr: string, cell_prefix_length: number): string[] {
  const marks = '.'.repeat(2 ** (cell_prefix_length - Number(cidr.split('/')[1])));
  const part = new MapPart({ network_id: 'a', cidr, prefix: cidr, cell_prefix_length, marks, values: [] });
  return [part.rowLabel(1), part.columnLabel(0), part.columnLabel(10)];
}

describe('the labels of a map in rows', () => {
  it("the console's address map labels rows with an abbreviated address such as .0.32, and columns with an offset such as +10", () => {
    assert.deepEqual(labelsOf('10.1.0.0/24', 32), ['.0.32', '+0', '+10']);
    assert.deepEqual(labelsOf('fd00::/120', 128), [':20', '+0', '+a']);
  });

  it("in a network with a subnet for each VM, the axis labels of the console's address map count addresses, not subnets", () => {
    assert.deepEqual(labelsOf('10.1.0.0/24', 30), ['.0.128', '+0', '+40']);
    assert.deepEqual(labelsOf('10.1.0.0/17', 24), ['.32.0', '+0', '+10.0']);
  });
});
