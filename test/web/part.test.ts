import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MapPart, withoutEmptyEnd } from '../../src/web/map/part.ts';

/** The labels of the second row, and of the first and the eleventh cell. */
function labelsOf(cidr: string, cell_prefix_length: number): string[] {
  const marks = '.'.repeat(2 ** (cell_prefix_length - Number(cidr.split('/')[1])));
  const part = new MapPart({ network_id: 'a', cidr, prefix: cidr, cell_prefix_length, marks, values: [] });
  return [part.rowLabel(1), part.cellLabel(0), part.cellLabel(10)];
}

describe('the labels of a map in rows', () => {
  it("the console's address map labels rows with their first address, and cells with their last byte", () => {
    assert.deepEqual(labelsOf('10.1.0.0/24', 32), ['10.1.0.32', '0', '10']);
    assert.deepEqual(labelsOf('fd00::/120', 128), ['…:20', '0', 'a']);
  });

  it("in a network with a subnet for each VM, the axis labels of the console's address map count addresses, not subnets", () => {
    assert.deepEqual(labelsOf('10.1.0.0/24', 30), ['10.1.0.128', '0', '40']);
    assert.deepEqual(labelsOf('10.1.0.0/17', 24), ['10.1.32.0', '', '']);
  });

  it('the map of an IPv6 network shrinks to the part that is in use', () => {
    const map = { network_id: 'a', cidr: 'fd00::/64', prefix: 'fd00::/116', cell_prefix_length: 128, values: [] };
    const prefixFor = (used: number) => withoutEmptyEnd({ ...map, marks: '9'.repeat(used).padEnd(4096, '.') }).prefix;
    assert.deepEqual([1, 256, 257, 2049].map(prefixFor), ['fd00::/120', 'fd00::/120', 'fd00::/119', 'fd00::/116']);
  });
});
