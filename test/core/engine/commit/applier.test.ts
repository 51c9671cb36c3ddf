import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Applier } from '../../../../src/core/engine/commit/applier.ts';
import { SearchOrigin } from '../../../../src/core/engine/commit/search-origin.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { decideSplit } from '../../../../src/core/pool/decide/split.ts';
import { Backlog } from '../../../../src/core/store/backlog.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { added, of, origin } from '../../pool/two-vms.ts';

const TOKEN = { type: 'token_added', token: 't1', name: 'ci', role: 'admin', digest: 'd1', ...origin };
const allocated = (ip: string) => ({ type: 'ip_allocated', ...of(`vm-${ip}`, ip) });

/** An applier that logs each event that it applies, and each call of a receiver. */
function startLogging() {
  const log: string[] = [];
  const applier = new Applier({ apply: ({ type }) => log.push(type) });
  const backlog = new Backlog();
  const receivers = {
    applied: ({ position }) => log.push(`applied ${position}`),
    publish: ({ position }) => log.push(`published ${position}`),
  };

  const deliverTo = applier.deliverTo(receivers, backlog);
  const deliver = (position: string, events: readonly object[]) => deliverTo({ position, source: 'own', events });
  return { log, applier, backlog, deliver };
}

describe('Applier', () => {
  it('applies a commit at once, reports it as applied, and then publishes it', () => {
    const { log, deliver } = startLogging();
    deliver('1', [added, TOKEN]);
    assert.deepEqual(log, ['network_added', 'token_added', 'applied 1', 'published 1']);
  });

  it('reports and publishes a large commit only after its last event is applied', async () => {
    const { log, applier, backlog, deliver } = startLogging();
    const events = [added, allocated('10.0.0.2')];
    applier.applyInSlices(events);

    deliver('1', events);
    assert.deepEqual(log, []);

    await backlog.pending;
    assert.deepEqual(log, ['network_added', 'ip_allocated', 'applied 1', 'published 1']);
  });

  it('may pause a large commit before an event of the pool, but not before a token, whose readers do not wait', (t) => {
    const { log, applier, backlog, deliver } = startLogging();
    const queue = t.mock.method(backlog, 'add', () => undefined);
    const events = [added, allocated('10.0.0.2'), TOKEN];
    applier.applyInSlices(events);

    deliver('1', events);
    const [steps] = queue.mock.calls[0].arguments;
    const appliedAtPauses = Array.from(steps, () => log.length);
    assert.deepEqual(appliedAtPauses, [0, 1]);
  });

  it("applies a small commit at once while the store's backlog has work, and publishes it after that work", async () => {
    const { log, backlog, deliver } = startLogging();
    function* index() {
      yield 1;
      log.push('indexed');
    }
    backlog.add(index());

    deliver('1', [added]);
    await backlog.pending;
    assert.deepEqual(log, ['network_added', 'applied 1', 'indexed', 'published 1']);
  });

  it('counts the data as empty until an event of the pool is applied, even if it has tokens', () => {
    const { applier, deliver } = startLogging();
    deliver('1', [TOKEN]);
    assert.equal(applier.isEmpty, true);

    deliver('2', [added]);
    assert.equal(applier.isEmpty, false);
  });
});

describe('Applier on a node of a cluster', () => {
  /** A node with the network 10.0.0.0/24, whose random positions are the middle of a network. */
  function startNode() {
    const pool = new AddressSpace();
    const applier = new Applier(reducersOf(pool), new SearchOrigin(pool, () => 0.5));
    const apply = (source: string, ...events: object[]) => applier.apply({ position: '1', source, events });
    const positions = () => Array.from(pool.networks, (network) => network.ipAt(network.cursor.position ?? 0n));
    apply('other', added);
    return { pool, apply, positions };
  }

  it('starts the search at a random position in a new network, and in each part of a split', () => {
    const { pool, apply, positions } = startNode();
    assert.deepEqual(positions(), ['10.0.0.128']);

    apply(
      'other',
      ...decideSplit(pool.network('default'), { prefixLength: 25, gateway: 'first' }, () => 'high', origin),
    );
    assert.deepEqual(positions(), ['10.0.0.64', '10.0.0.192']);
  });

  it("continues the search after this node's own allocation, but not after another node's", () => {
    const { apply, positions } = startNode();
    apply('own', allocated('10.0.0.200'));
    apply('other', allocated('10.0.0.9'));
    assert.deepEqual(positions(), ['10.0.0.200']);
  });
});
