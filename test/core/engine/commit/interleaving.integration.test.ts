import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { PoolError } from '../../../../src/base/errors.ts';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import type { Delivered } from '../../../../src/core/store/delivered.ts';
import type { Reducers } from '../../../../src/core/store/reducers.ts';
import { Random, SEED } from '../../../faults/random.ts';
import { createTestApp } from '../../../support/app.ts';
import { ManualStore, settled } from '../../../support/manual-store.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { requestOf, SCOPE } from '../../../support/service.ts';
import { EVERY_TURN, until } from '../../../support/until.ts';

const RUNS = 3;
const TURNS = 1500;
/** Just enough for a commit to be applied in slices. */
const MANY = 520;
const NETWORKS = ['n0', 'n1', 'n2', 'n3'];
const QUOTA = 700;
const HOSTS = ['hv1', 'hv2'];

/** Cool-downs end without an event, so they are left out. */
function stateOf(reducers: Reducers): string[] {
  const events = [...reducers.snapshot().events].filter(({ type }) => type !== 'ip_remembered');
  return events.map((event) => JSON.stringify(event));
}

/** A service whose commits succeed or fail in order, when the test says so. The tenant `acme` has a quota in `n2` and `n3`. */
async function start(random: Random) {
  const store = new ManualStore();
  const app = await createTestApp({ store, random: () => random.next() });
  const initial = [...app.reducers.snapshot().events];
  const published: Delivered[] = [];
  app.feed.subscribe({ name: 'test', receive: (delivered) => published.push(delivered) });
  const stored: unknown[] = [];
  const turn = async (mayFail = false) => {
    for (const commit of store.commits.slice(0, mayFail ? random.below(6) : Infinity)) {
      if (mayFail && random.below(15) === 0) {
        commit.fail();
      } else {
        stored.push(commit.events);
        commit.succeed();
      }
    }
    await settled();
  };
  const finish = async (work: Promise<unknown>) => {
    let isDone = false;
    const ended = work.finally(() => (isDone = true));
    for (let turns = 0; !isDone; turns++) {
      assert.ok(turns < 100_000, 'a request never ends');
      await turn();
    }
    await ended;
  };
  const add = (id: string) => {
    const cidr = parseCidr(`10.${id.slice(1)}.0.0/20`) ?? assert.fail();
    return app.networks.add(SCOPE, { cidr, unique_mac: true, cooldown_seconds: id === 'n1' ? 5 : 0 }, id);
  };
  const report = (host: string, problems: string[] = []) =>
    app.hosts.report(
      SCOPE,
      { host },
      {
        kept: [],
        missing: [],
        bindings: [{ networks: ['n0', 'n1'] }],
        problems,
        confirmed: [],
        recoveredFrom: undefined,
      },
    );
  // With more than eight networks, VMs are found through an index.
  for (let number = 0; number < 9; number++) await finish(add(`n${number}`));
  for (const host of HOSTS) await finish(report(host));
  await finish(app.tokens.setTenant(SCOPE, { name: 'acme', vrfs: [], networks: ['n2', 'n3'], addresses: QUOTA }));
  return { ...app, store, initial, published, stored, turn, finish, add, report };
}

type Service = Awaited<ReturnType<typeof start>>;
type Request = () => Promise<unknown>;

function largeRequests({ allocations, imports, networks, add }: Service, random: Random): Request[] {
  const someOf = (network: string) => {
    const first = random.below(3) * 200;
    const ttl = random.below(3) === 0 ? 20 : undefined;
    const attributes = { hostname: `name${random.below(1000)}` };
    return Array.from({ length: MANY }, (_, n) => requestOf(`vm-${first + n}`, { network, ttl, attributes }));
  };
  return [
    () => allocations.allocateAll(SCOPE, someOf(random.pick(NETWORKS))),
    () => {
      const rows = someOf(random.pick(NETWORKS)).map((row, index) => ({ list: 'allocations', index, row }));
      return imports.import(SCOPE, rows, random.below(5) === 0);
    },
    async () => {
      await networks.update(SCOPE, 'n4', { drain: true });
      await networks.remove(SCOPE, 'n4', true);
    },
    async () => {
      await add('n4');
      await allocations.allocateAll(SCOPE, someOf('n4'));
    },
  ];
}

function smallRequests(service: Service, random: Random): Request[] {
  const { allocations, listing, vms, vmChanges, hostVms, networks, tokens, pool } = service;
  const vmId = () => `vm-${random.below(30) * 30}`;
  const network = () => random.pick([...NETWORKS, 'n4']);
  const mac = () => `52:54:00:00:00:${10 + random.below(40)}`;
  const reference = () => ({ network: network(), owner: { vm_id: vmId(), nic: '' } });
  return [
    () => allocations.allocate(SCOPE, { ...reference(), attributes: {} }),
    () => allocations.allocate(SCOPE, { ...reference(), attributes: { mac: mac() }, ttl: 1 + random.below(5) }),
    () => {
      const { id, cidrText } = pool.network(random.pick(NETWORKS));
      const ip = cidrText.replace('0.0/20', `${random.below(4)}.${2 + random.below(250)}`);
      return allocations.allocate(SCOPE, requestOf(vmId(), { network: id, ip }));
    },
    () => allocations.release(SCOPE, reference()),
    () => listing.get(SCOPE, reference()),
    () => vms.release(SCOPE, { vmId: vmId() }),
    () => vmChanges.declare(SCOPE, { vmId: vmId(), nics: [{ name: 'eth0', networks: [network()] }] }),
    () => {
      const nics = [{ mac: mac(), networks: [random.pick(['n0', 'n1'])] }];
      return hostVms.declare(
        SCOPE,
        { host: random.pick(HOSTS) },
        { vmId: vmId(), nics, reason: 'start', force: false },
      );
    },
    () => hostVms.release(SCOPE, { host: random.pick(HOSTS) }, { vmId: vmId(), mac: undefined }),
    () => service.report(random.pick(HOSTS), [`problem ${random.below(3)}`]),
    () => tokens.setTenant(SCOPE, { name: 'other', vrfs: ['blue'], networks: [], addresses: random.below(9) }),
    () => networks.sweep(SCOPE),
  ];
}

/** Sends random requests, and then replays the commits in the order of the store. */
async function run(random: Random): Promise<void> {
  const service = await start(random);
  const { store, feed, reducers } = service;
  const large = largeRequests(service, random);
  const small = smallRequests(service, random);
  const requests: Promise<unknown>[] = [];
  const unexpected: unknown[] = [];
  const send = (request: Request) => {
    const ended = request().catch((error: unknown) => {
      if (!(error instanceof PoolError) || error.code === 'internal') unexpected.push(error);
    });
    requests.push(ended);
    return ended;
  };
  let largeUnderWay = 0;
  let overlapping = 0;
  for (let turn = 0; turn < TURNS; turn++) {
    if (largeUnderWay < 2) {
      largeUnderWay++;
      void send(random.pick(large)).then(() => largeUnderWay--);
    }
    if (random.below(2) === 0) {
      void send(random.pick(small));
      if (store.backlog.pending) overlapping++;
    }
    if (random.below(20) === 0) service.pass(1000);
    await service.turn(true);
  }
  await service.finish(Promise.all(requests));
  await until(() => service.published.at(-1)?.position === feed.position, EVERY_TURN);

  assert.deepEqual(unexpected, []);
  assert.ok(overlapping > 20, `only ${overlapping} requests have met a large commit`);
  assert.equal(service.published.length, service.stored.length);
  assert.ok(service.published.every(({ events }, index) => events === service.stored[index]));
  const replayed = reducersOf();
  let used = 0;
  for (const event of [...service.initial, ...service.published.flatMap(({ events }) => events)]) {
    assert.equal(replayed.violation(event), undefined);
    replayed.apply(event);
    if (event.network === 'n2' || event.network === 'n3') used += { ip_allocated: 1, ip_released: -1 }[event.type] ?? 0;
    assert.ok(used <= QUOTA);
  }
  assert.deepEqual(stateOf(reducers), stateOf(replayed));
}

describe('large commits, interleaved at random with small requests and failed writes', () => {
  for (let seed = SEED; seed < SEED + RUNS; seed++) {
    it(`randomly interleaved commits keep to the quota, and give the same state as replaying them (seed ${seed})`, () =>
      run(new Random(seed)));
  }
});
