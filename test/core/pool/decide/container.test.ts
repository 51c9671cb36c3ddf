import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { finish } from '../../../../src/base/collections/steps.ts';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { decideCarve, PendingBlocks, prefixLengthFor } from '../../../../src/core/pool/decide/carve.ts';
import { decideAddContainer } from '../../../../src/core/pool/decide/container.ts';
import { refusalOf, Setting } from '../setting.ts';

/** The container `site` is 10.0.0.0/16. */
function start() {
  const setting = new Setting();
  const add = (id: string, cidr: string, spec = {}) =>
    setting.apply(decideAddContainer(setting.pool, id, { cidr: parseCidr(cidr), ...spec }, setting.origin));
  add('c', '10.0.0.0/16', { name: 'site' });
  return { setting, add };
}

describe('decideAddContainer', () => {
  it('a container is refused a name that is in use', () => {
    const { add } = start();
    assert.equal(refusalOf(() => add('other', '10.1.0.0/16', { name: 'site' })).code, 'network_exists');
  });

  it('a container is refused fixed MACs, because it provides no addresses', () => {
    const { add } = start();
    assert.deepEqual(
      refusalOf(() => add('other', '10.1.0.0/16', { meta: { fixed_macs: { '10.1.0.5': '52:54:00:00:00:01' } } })),
      { code: 'invalid_request', details: { field: 'fixed_macs' } },
    );
  });
});

describe('carving from a container', () => {
  it('a block that lies outside the container, or is larger than it, is an invalid request', () => {
    const { pool, origin } = start().setting;
    const refusal = (block: object) => {
      const spec = { kind: 'network', strategy: 'first-fit', settings: {}, ...block };
      const steps = decideCarve(pool, pool.tree.find('c'), spec, [{ id: 'n' }], new PendingBlocks(), () => 0, origin);
      return refusalOf(() => finish(steps));
    };

    assert.deepEqual(refusal({ cidr: parseCidr('10.1.0.0/24'), prefixLength: 24 }), {
      code: 'invalid_request',
      details: { field: 'cidr' },
    });
    assert.deepEqual(refusal({ prefixLength: 15 }), { code: 'invalid_request', details: { field: 'prefix_length' } });
  });

  it('an IPv6 network for a number of hosts is a /64, unless its container is smaller than that', () => {
    const lengthIn = (cidrText: string) => prefixLengthFor(200, { cidr: parseCidr(cidrText), cidrText });
    assert.deepEqual([lengthIn('fd00::/64'), lengthIn('fd00::/112')], [64, 120]);
  });
});
