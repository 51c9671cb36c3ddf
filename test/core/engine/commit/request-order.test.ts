import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { PoolError } from '../../../../src/base/errors.ts';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { RequestOrder } from '../../../../src/core/engine/commit/request-order.ts';
import { Transactions } from '../../../../src/core/engine/commit/transactions.ts';
import { AllocationIds } from '../../../../src/core/pool/allocation/allocation-id.ts';
import { SidecarCalls } from '../../../../src/server/http/sidecar/hook-calls.ts';
import { settled } from '../../../support/manual-store.ts';
import { ELSEWHERE, rejects, requestOf, SCOPE, startService } from '../../../support/service.ts';

type Service = Awaited<ReturnType<typeof startService>>;
type Calls = Record<string, (service: Service) => Promise<unknown>>;

/** A network with one address, so that a VM always gets the same one. */
const TINY = '10.0.0.0/30';
const NIC = { name: 'eth0', networks: ['default'] };

const RELEASES: Calls = {
  'a release by VM': ({ release }) => release('a', '10.0.0.2'),
  'a release by address': ({ releaseByIp }) => releaseByIp('10.0.0.2'),
  'a release in all networks': ({ vms }) => vms.release(SCOPE, { vmId: 'a' }),
  "a VM's removal": ({ vmChanges }) => vmChanges.remove(SCOPE, { vmId: 'a' }),
};
const STARTS: Calls = {
  allocation: ({ ask }) => ask('a'),
  'atomic allocation': ({ askAll }) => askAll(requestOf('a')),
  'bulk allocation': ({ bulk }) => bulk.allocate(SCOPE, [requestOf('a', { attributes: { hostname: 'web' } })]).next(),
  declaration: ({ vmChanges }) => vmChanges.declare(SCOPE, { vmId: 'a', nics: [NIC] }),
};
const IMPORT = ({ imports }: Service) =>
  imports.import(SCOPE, [{ list: 'allocations', index: 0, row: requestOf('a') }], false);

/** Delays the next barrier, as a slow database would. Returns the function that ends it. */
function delayBarrier({ store }: Service): () => void {
  const barrier = store.barrier.bind(store);
  const { promise: resumed, resolve: resume } = Promise.withResolvers<void>();
  store.barrier = () => {
    store.barrier = barrier;
    return resumed;
  };
  return resume;
}

/** Lets some work overtake a request that begins with a barrier, and returns the outcome of that request. */
async function runLate(service: Service, request: () => Promise<unknown>, overtake: () => Promise<unknown>) {
  const resume = delayBarrier(service);
  const late = request();
  await service.durable(overtake());
  resume();
  return service.durable(late);
}

/** Lets some work overtake the removal of the VM `a`. */
function removeAfter(service: Service, overtake: () => Promise<unknown>, host?: string) {
  return runLate(service, () => service.vmChanges.remove(SCOPE, { vmId: 'a', host }), overtake);
}

describe('the order of releases and allocations', () => {
  for (const [startName, start] of Object.entries(STARTS)) {
    for (const [releaseName, release] of Object.entries(RELEASES)) {
      for (const outcome of ['is slow', 'loses against another node']) {
        it(`a later ${startName} survives ${releaseName} and its retry if the first write ${outcome}`, async () => {
          const service = await startService(TINY);
          await service.hold('a');

          const calls = [];
          for (const call of [release, release, start]) {
            calls.push(call(service).catch((error: unknown) => assert.notEqual(call, start, String(error))));
            await settled();
          }
          if (outcome !== 'is slow') service.commit().fail(new PoolError('conflict', 'another node came first'));
          await service.durable(Promise.all(calls));

          assert.deepEqual(service.visible(), ['a']);
        });
      }

      it(`${releaseName} does not find what a later ${startName} has created while the node caught up`, async () => {
        const service = await startService(TINY);
        const resume = delayBarrier(service);
        const released = release(service);
        await settled();
        await service.durable(start(service));
        resume();

        await rejects(service.durable(released), 'allocation_not_found');
        assert.deepEqual(service.visible(), ['a']);
      });
    }

    it(`a declaration without the NIC is refused if a later ${startName} has confirmed its address`, async () => {
      const service = await startService(TINY);
      const declare = (nics: (typeof NIC)[]) => service.vmChanges.declare(SCOPE, { vmId: 'a', nics });
      await service.durable(declare([NIC]));

      await rejects(
        runLate(
          service,
          () => declare([]),
          () => start(service),
        ),
        'address_mismatch',
      );
      assert.deepEqual(service.visible(), ['a']);
      await service.durable(declare([]));
      assert.deepEqual(service.visible(), []);
    });

    it(`a list's clean-up spares a due address that a later ${startName} has confirmed`, async (t) => {
      const service = await startService();
      const { hostLists, durable } = service;
      const list = { live: new Set<string>(), graceSeconds: 0, dryRun: false, force: true };
      await durable(start(service));
      await service.hold('gone');
      await durable(hostLists.reconcile(SCOPE, list));

      // The VM starts after the list has found both addresses due.
      const commit = t.mock.method(
        Transactions.prototype,
        'commit',
        async function (this: Transactions, ...args: Parameters<Transactions['commit']>) {
          commit.mock.restore();
          await start(service);
          return this.commit(...args);
        },
      );
      await durable(hostLists.reconcile(SCOPE, list));
      assert.deepEqual(service.visible(), ['a']);
    });

    it(`a release is refused if a later ${startName} has confirmed the address, and the next release succeeds`, async () => {
      const service = await startService(TINY);
      await service.durable(start(service));

      await rejects(
        removeAfter(service, () => start(service)),
        'address_mismatch',
      );
      await service.durable(service.releaseByIp('10.0.0.2'));
      assert.deepEqual(service.visible(), []);
    });
  }

  for (const [startName, start] of Object.entries({ allocation: STARTS.allocation!, import: IMPORT })) {
    for (const [releaseName, release] of Object.entries(RELEASES)) {
      it(`${releaseName} does not get "not found" if a later ${startName} loses to the same allocation on another node`, async () => {
        const service = await startService(TINY);
        const resume = delayBarrier(service);
        const released = release(service);
        await settled();
        const started = start(service);
        await service.store.untilCommit();

        service.store.deliver({ type: 'ip_allocated', ...ELSEWHERE, vm_id: 'a', ip: '10.0.0.2' });
        resume();
        await settled();
        service.commit().fail(new PoolError('conflict', 'another node came first'));

        await service.durable(Promise.all([rejects(released, 'address_mismatch'), started]));
        assert.deepEqual(service.visible(), ['a']);
      });
    }
  }

  it('a release does not find what a later import has created while the node caught up', async () => {
    const service = await startService(TINY);

    await rejects(
      removeAfter(service, () => IMPORT(service)),
      'allocation_not_found',
    );
    assert.deepEqual(service.visible(), ['a']);
  });

  it('a later allocation that times out and still takes effect survives a release', async () => {
    const service = await startService(TINY);
    const timeOut = async () => {
      const allocated = service.ask('a');
      const commit = service.commit();
      commit.fail(new PoolError('store_unavailable', 'no response in time'));
      await rejects(allocated, 'store_unavailable');
      service.store.deliver(...commit.events);
    };

    await rejects(removeAfter(service, timeOut), 'address_mismatch');
    assert.deepEqual(service.visible(), ['a']);
  });

  it('a release does not get "not found" if a later declaration has replaced the address', async () => {
    const service = await startService();
    const declare = (name: string) => service.vmChanges.declare(SCOPE, { vmId: 'a', nics: [{ ...NIC, name }] });
    await service.durable(declare('eth0'));

    await rejects(
      removeAfter(service, () => declare('eth1')),
      'address_mismatch',
    );
    assert.deepEqual(service.visible(), ['a']);
  });

  it('an overtaken declaration does not get "not found" for the NIC that a later one has added', async () => {
    const service = await startService(TINY);
    const declare = (nics: (typeof NIC)[]) => () => service.vmChanges.declare(SCOPE, { vmId: 'a', nics });
    await rejects(runLate(service, declare([]), declare([NIC])), 'address_mismatch');
  });

  it("an overtaken release by ID alone does not find the restarted VM's address", async () => {
    const service = await startService(TINY);
    const resume = delayBarrier(service);
    const released = new SidecarCalls(service).release(SCOPE, 'a');
    await settled();
    await service.hold('a');
    resume();

    const details = { network: 'default', vm_id: 'a' };
    await assert.rejects(service.durable(released), { code: 'allocation_not_found', details });
  });

  it('a repeated adoption protects an address, as the first one does', async () => {
    const service = await startService(TINY);
    const id = new AllocationIds().of(await service.durable(service.ask('a')));
    const adoption = { vm_id: 'a', nic: undefined, attributes: {}, force: false };

    await rejects(
      removeAfter(service, () => service.allocations.adopt(SCOPE, id, adoption)),
      'address_mismatch',
    );
  });

  it('a repeated allocation writes nothing, even while a release is pending', async () => {
    const service = await startService(TINY);
    await service.hold('a');
    const { position } = service.feed;

    await rejects(
      removeAfter(service, () => service.ask('a')),
      'address_mismatch',
    );
    assert.equal(service.feed.position, position);
  });

  it('a later renewal protects an address, but an edit, a dry run, and the start of another VM do not', async () => {
    const service = await startService();
    const { allocations, vmChanges, durable } = service;
    const declaration = { vmId: 'a', nics: [NIC] };
    const { declared } = await durable(vmChanges.declare(SCOPE, declaration));
    const id = new AllocationIds().of(declared[0]!);

    await rejects(
      removeAfter(service, () => allocations.renew(SCOPE, id, 60)),
      'address_mismatch',
    );
    await removeAfter(service, async () => {
      await vmChanges.declare(SCOPE, declaration, { dryRun: true });
      await allocations.update(SCOPE, id, { hostname: 'web' });
      await service.ask('b');
    });
    assert.deepEqual(service.visible(), ['b']);
  });

  it('a release frees what an earlier declaration has allocated while both waited', async () => {
    const { vmChanges, durable, visible } = await startService();
    await durable(
      Promise.all([vmChanges.declare(SCOPE, { vmId: 'a', nics: [NIC] }), vmChanges.remove(SCOPE, { vmId: 'a' })]),
    );
    assert.deepEqual(visible(), []);
  });

  it("a release catches up, and frees another node's allocation", async () => {
    const { store, durable, release, visible } = await startService();
    store.atBarrier = () => store.deliver({ type: 'ip_allocated', ...ELSEWHERE, vm_id: 'a', ip: '10.0.0.2' });
    await durable(release('a'));
    assert.deepEqual(visible(), []);
  });

  it('a release also frees the new address that a renumbering has added while it waited', async () => {
    const service = await startService();
    await service.hold('a');
    await service.add('10.2.0.0/24', 'new');
    await service.durable(service.renumberings.start(SCOPE, { network: 'default' }, 'new'));

    await removeAfter(service, async () => {
      await service.renumberingJob.run();
      assert.equal(service.vms.of(SCOPE, 'a').length, 2);
    });
    assert.deepEqual(service.vms.of(SCOPE, 'a'), []);
  });

  it("an OVN workload's release succeeds, but leaves the address that a later request has confirmed", async () => {
    const service = await startService();
    const { ovn, durable, vms } = service;
    const membership = { name: 'blue', fullName: 'blue', cluster: 'east' };
    const request = { ...membership, workload: 'pod', owner: undefined, vm_id: 'a', addresses: [] };
    await durable(ovn.registrations.register(SCOPE, membership, [{ cidr: parseCidr('10.2.0.0/24')!, excluded: [] }]));
    await durable(ovn.workloads.allocate(SCOPE, request));

    const resume = delayBarrier(service);
    const released = ovn.workloads.release(SCOPE, request);
    await durable(ovn.workloads.allocate(SCOPE, request));
    resume();

    await durable(released);
    assert.equal(vms.of(SCOPE, 'a').length, 1);
  });

  it('a CNI detachment succeeds, but leaves the address that a later attachment has confirmed', async () => {
    const service = await startService();
    const { attachments, durable } = service;
    const attachment = { vmId: 'a', key: 'k', description: 'eth0', host: 'hv1', guest: undefined };
    await durable(attachments.attach(SCOPE, attachment, NIC));

    const resume = delayBarrier(service);
    const detached = attachments.detach(SCOPE, attachment);
    await durable(attachments.attach(SCOPE, attachment, NIC));
    resume();

    await durable(detached);
    assert.deepEqual(service.visible(), ['a']);
  });
});

describe('a late release of a migrating VM', () => {
  async function start() {
    const service = await startService(TINY);
    const report = (host: string, migrating?: boolean) =>
      service.askAll(requestOf('a', { report: { host, migrating } }));
    const hosts = () =>
      service.vms.of(SCOPE, 'a').map(({ allocation: { attributes } }) => [attributes.host, attributes.migrating_to]);
    await service.durable(report('source'));
    return { service, report, hosts };
  }

  it("the target's release after a failed migration does not end the next attempt", async () => {
    const { service, report, hosts } = await start();
    await service.durable(report('target', true));

    await rejects(
      removeAfter(service, () => report('target', true), 'target'),
      'address_mismatch',
    );
    assert.deepEqual(hosts(), [['source', 'target']]);
  });

  it("the source's release after a stop does not end a migration that has begun since", async () => {
    const { service, report, hosts } = await start();
    const restartAndMigrate = () => report('source').then(() => report('target', true));

    await rejects(removeAfter(service, restartAndMigrate, 'source'), 'address_mismatch');
    assert.deepEqual(hosts(), [['source', 'target']]);
  });

  it("the source's release still hands the VM over if only the start on the target has overtaken it", async () => {
    const { service, report, hosts } = await start();
    await service.durable(report('target', true));

    await rejects(
      removeAfter(service, () => report('target'), 'source'),
      'host_mismatch',
    );
    assert.deepEqual(hosts(), [['target', undefined]]);
  });
});

describe('a late release of one of two workloads that share an address', () => {
  type Call = (workload: string) => Promise<unknown>;
  const runtimes: Record<string, (service: Service) => Promise<[attach: Call, detach: Call]>> = {
    CNI: ({ attachments }) => {
      const named = (key: string) => ({ vmId: 'a', key, description: key, host: key, guest: 'a' });
      return Promise.resolve([
        (key) => attachments.attach(SCOPE, named(key), NIC),
        (key) => attachments.detach(SCOPE, named(key)),
      ]);
    },
    OVN: async ({ ovn: { registrations, workloads }, durable }) => {
      const membership = { name: 'blue', fullName: 'blue', cluster: 'east' };
      const named = (workload: string) => ({ ...membership, workload, owner: 'a', vm_id: 'a', addresses: [] });
      await durable(registrations.register(SCOPE, membership, [{ cidr: parseCidr('10.2.0.0/24')!, excluded: [] }]));
      return [(pod) => workloads.allocate(SCOPE, named(pod)), (pod) => workloads.release(SCOPE, named(pod))];
    },
  };

  for (const [name, connect] of Object.entries(runtimes)) {
    /** Releases both workloads while one of them asks again, and returns how many addresses remain. */
    const remainingAfter = async (returning: string) => {
      const service = await startService();
      const [attach, detach] = await connect(service);
      for (const workload of ['first', 'second']) await service.durable(attach(workload));

      await runLate(
        service,
        () => detach('first'),
        () => attach(returning),
      );
      await service.durable(detach('second'));
      return service.vms.of(SCOPE, 'a').length;
    };

    it(`${name}: the workload keeps the address if it has asked again`, async () => {
      assert.equal(await remainingAfter('first'), 1);
    });

    it(`${name}: the address does not leak if only the other workload has asked again`, async () => {
      assert.equal(await remainingAfter('second'), 0);
    });
  }
});

describe('RequestOrder', () => {
  const eventOf = (type: string, more = {}) => ({ type, network: 'default', ip: '10.0.0.2', vm_id: 'a', ...more });
  const ALLOCATION = { events: [eventOf('ip_allocated')] };
  const ADOPTION = { events: [eventOf('ip_adopted')] };
  const RELEASE = { events: [eventOf('ip_released')] };

  /** Returns the code with which a release is refused after `meanwhile`, or undefined if it may go ahead. */
  function refusalAfter(meanwhile: (order: RequestOrder, turn: number) => void, release: object = RELEASE) {
    const order = new RequestOrder();
    const outcome = order.runRelease(async (turn) => {
      await settled();
      meanwhile(order, turn);
      order.refuseOvertaken(turn, release);
    });
    return outcome.catch((error: PoolError) => error.code);
  }
  const later = (decision: object) => (order: RequestOrder) => {
    const turn = order.nextTurn();
    order.noteGrants(turn, decision);
    order.noteCommit(turn, decision);
  };

  it('a release is refused if a later request has allocated or adopted its address', async () => {
    assert.equal(await refusalAfter(later(ALLOCATION)), 'allocation_not_found');
    assert.equal(await refusalAfter(later(ADOPTION)), 'address_mismatch');
  });

  it('a later dry run or background job does not hold back a release', async () => {
    assert.equal(await refusalAfter(later({ ...ALLOCATION, isDryRun: true })), undefined);
    assert.equal(await refusalAfter(later({ ...ALLOCATION, isUnrequested: true })), undefined);
  });

  it("an address that a request's own earlier attempt has chosen does not count as a later allocation", async () => {
    const afterOwnAttempt = (next: object) =>
      refusalAfter((order, turn) => {
        order.noteGrants(turn, ALLOCATION);
        later(next)(order);
      });

    assert.equal(await afterOwnAttempt({ events: [] }), undefined);
    assert.equal(await afterOwnAttempt(ADOPTION), 'address_mismatch');
  });

  it("only an update that begins a migration holds back the source's release", async () => {
    const handOver = { events: [eventOf('ip_updated', { before: { host: 'source', migrating_to: 'target' } })] };
    const afterUpdate = (fields: object) => refusalAfter(later({ events: [eventOf('ip_updated', fields)] }), handOver);

    assert.equal(await afterUpdate({ migrating_to: 'target', before: { migrating_to: null } }), 'address_mismatch');
    assert.equal(await afterUpdate({ migrating_to: 'target', before: { hostname: null } }), undefined);
    assert.equal(await afterUpdate({ before: { migrating_to: 'elsewhere' } }), undefined);
  });

  it('a change that is not a release, such as a takeover, may free an address that a later request was given', async () => {
    const order = new RequestOrder();
    await order.runRelease(async () => {
      const takeover = order.nextTurn();
      await settled();
      later(ALLOCATION)(order);
      assert.doesNotThrow(() => order.refuseOvertaken(takeover, RELEASE));
    });
  });

  it('a grant is forgotten when no earlier release is pending, so that memory does not grow', async () => {
    const { network, hold } = await startService();
    await hold('a');
    const located = { network, allocation: network.byOwner({ vm_id: 'a', nic: '' }) };
    const order = new RequestOrder();

    const ended = await order.runRelease((turn) => {
      later(ALLOCATION)(order);
      assert.equal(order.isGrantedAfter(turn, located), true);
      return Promise.resolve(turn);
    });
    assert.equal(order.isGrantedAfter(ended, located), false);
  });
});
