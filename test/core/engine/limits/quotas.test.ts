import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseRange } from '../../../../src/base/net/range.ts';
import type { TenantSet, TokenAdded } from '../../../../src/core/access/events.ts';
import { TokenTable } from '../../../../src/core/access/token-table.ts';
import { Quotas } from '../../../../src/core/engine/limits/quotas.ts';
import type { Scope } from '../../../../src/core/engine/scope/scope.ts';
import { decideUpdateNetwork } from '../../../../src/core/pool/decide/network.ts';
import { decideRelease } from '../../../../src/core/pool/decide/release.ts';
import type { IpAllocated, PoolEvent } from '../../../../src/core/pool/events/events.ts';
import type { Network } from '../../../../src/core/pool/network/network.ts';
import { settled } from '../../../support/manual-store.ts';
import { requestOf, SCOPE, startService } from '../../../support/service.ts';
import { ownerOf, Setting } from '../../pool/setting.ts';

const CI: Scope = { actor: 'ci', role: 'operator', requestId: 'r-3' };
const POOL = { name: 'vms', range: parseRange('10.0.0.1-10.0.0.9')! };
const EXCEEDED = { code: 'quota_exceeded' };

async function start() {
  const service = await startService();
  const { tokens, durable } = service;
  await durable(tokens.add(SCOPE, { name: 'root', digest: 'r', role: 'admin' }));
  await durable(tokens.add(SCOPE, { name: 'ci', digest: 'c', role: 'operator', addresses: 1 }));
  return { ...service, ci: CI };
}

describe('the quota of a token', () => {
  it("a token's quota counts allocations that are not durable yet", async () => {
    const { allocations, durable, ci } = await start();
    const first = allocations.allocate(ci, requestOf('a'));
    const second = assert.rejects(allocations.allocate(ci, requestOf('b')), { code: 'quota_exceeded' });
    await durable(first);
    await durable(second);
  });

  it("a token's quota counts an import that is not durable yet", async () => {
    const { imports, allocations, durable, ci } = await start();
    const first = imports.import(
      ci,
      [{ list: 'allocations', index: 0, row: requestOf('a', { ip: '10.0.0.3' }) }],
      false,
    );
    await settled();
    const second = assert.rejects(allocations.allocate(ci, requestOf('b')), { code: 'quota_exceeded' });
    await durable(first);
    await durable(second);
  });
});

/** The quotas alone, without a store. The token `ci` may have one address. */
function startQuotas(token: Partial<TokenAdded> = {}) {
  const setting = new Setting();
  const { origin } = setting;
  const tokens = new TokenTable();
  const quotas = new Quotas(setting.pool, tokens);
  const ci = { token: 't-1', name: 'ci', digest: 'c', role: 'operator', addresses: 1 } as const;
  tokens.apply({ type: 'token_added', ...ci, ...token, ...origin });
  return {
    setting,
    quotas,
    setTenant: (tenant: Partial<TenantSet>) =>
      tokens.apply({ type: 'tenant_set', name: 'acme', vrfs: [], networks: [], ...tenant, ...origin }),
    commit: (scope: Scope, ...events: PoolEvent[][]) => setting.apply(quotas.charge(scope, events.flat())),
    releaseOf: (network: Network, vm: string) =>
      decideRelease(network, network.byOwner(ownerOf(vm))!, 'released', origin),
  };
}

describe('what counts against a quota', () => {
  it("a token at its quota can replace its own address, but not another caller's", () => {
    const { setting, commit, releaseOf } = startQuotas();
    const lan = setting.add('lan', '10.0.0.0/24');
    commit(SCOPE, setting.decide(lan, 'theirs'));
    commit(CI, setting.decide(lan, 'old'));
    assert.throws(() => commit(CI, releaseOf(lan, 'theirs'), setting.decide(lan, 'new')), EXCEEDED);
    commit(CI, releaseOf(lan, 'old'), setting.decide(lan, 'new'));
    assert.equal(lan.byOwner(ownerOf('new'))?.attributes.allocated_by, 'ci');
  });

  it('a change of an allocation does not make room for another', () => {
    const { setting, commit } = startQuotas();
    const lan = setting.add('lan', '10.0.0.0/24', { max_addresses: 1 });
    setting.allocate(lan, 'web');
    const update = setting.decide(lan, 'web', { attributes: { hostname: 'www' } });
    assert.equal(update[0]?.type, 'ip_updated');
    assert.throws(() => commit(SCOPE, update, setting.decide(lan, 'db')), EXCEEDED);
  });

  it('a network above its lowered quota allows a replacement, but no further address', () => {
    const { setting, commit, releaseOf } = startQuotas();
    const lan = setting.add('lan', '10.0.0.0/24');
    for (const vm of ['a', 'b']) setting.allocate(lan, vm);
    setting.apply(decideUpdateNetwork(setting.pool, lan, { max_addresses: 1 }, setting.origin));
    commit(SCOPE, releaseOf(lan, 'a'), setting.decide(lan, 'c'));
    assert.throws(() => commit(SCOPE, setting.decide(lan, 'd')), EXCEEDED);
  });

  it("a restored allocation may exceed the quota of its pool, but not its tenant's", () => {
    const { setting, commit, setTenant } = startQuotas();
    const pools = [{ ...POOL, max_addresses: 1 }];
    const lan = setting.add('lan', '10.0.0.0/24', { pools });
    setTenant({ networks: [['lan', 0]], addresses: 2 });
    const [event] = setting.decide(lan, 'vm1', { ip: '10.0.0.1' }) as [IpAllocated];
    const restore = (n: number) => commit(SCOPE, [{ ...event, ip: `10.0.0.${n}`, vm_id: `vm${n}`, allocated_at: 1 }]);
    restore(1);
    restore(2);
    assert.throws(() => restore(3), { message: /^The tenant acme has 2 of at most 2 addresses/ });
  });

  it("a hypervisor's token is not stored in its allocations, so that they stop counting when the VM migrates", () => {
    const { setting, quotas } = startQuotas({ own: true });
    const events = setting.decide(setting.add('lan', '10.0.0.0/24'), 'web', { attributes: { host: 'ci' } });
    assert.deepEqual(quotas.charge(CI, events), events);
  });

  it("a network counts once if it is both delegated to a tenant and in the tenant's VRF", () => {
    const { setting, commit, setTenant } = startQuotas();
    const lan = setting.add('lan', '10.0.0.0/24', { vrf: 'blue' });
    setTenant({ vrfs: [['blue', 0]], networks: [['lan', 0]], addresses: 2 });
    for (const vm of ['a', 'b']) commit(SCOPE, setting.decide(lan, vm));
    assert.throws(() => commit(SCOPE, setting.decide(lan, 'c')), { message: /has 2 of at most 2/ });
  });

  it("a network can move into a tenant's VRF only if its addresses fit the tenant's quota", () => {
    const { setting, quotas, setTenant } = startQuotas();
    const lan = setting.add('lan', '10.0.0.0/24', { max_addresses: 2 });
    for (const vm of ['a', 'b']) setting.allocate(lan, vm);
    setTenant({ vrfs: [['blue', 0]], addresses: 2 });
    quotas.refuseMove(SCOPE, lan, 'blue');
    setTenant({ vrfs: [['blue', 0]], addresses: 1 });
    assert.throws(() => quotas.refuseMove(SCOPE, lan, 'blue'), EXCEEDED);
  });

  it("a deleted network can be restored only if its addresses fit the caller's quota", () => {
    const { setting, quotas, releaseOf } = startQuotas();
    const lan = setting.add('lan', '10.0.0.0/24');
    for (const vm of ['a', 'b']) setting.allocate(lan, vm);
    quotas.refuseRestore(CI, lan, releaseOf(lan, 'a'));
    assert.throws(() => quotas.refuseRestore(CI, lan, [...releaseOf(lan, 'a'), ...releaseOf(lan, 'b')]), EXCEEDED);
  });

  it('a tenant counts as full once it has as many addresses as its quota allows', () => {
    const { setting, quotas, setTenant } = startQuotas();
    const networks = [setting.add('own', '10.0.0.0/24'), setting.add('other', '10.1.0.0/24')];
    setTenant({ networks: [['own', 0]], addresses: 1 });
    const left = () => networks.map((network) => quotas.remaining(CI)(network, undefined)[0]?.left);
    assert.deepEqual(left(), [1n, undefined]);
    setting.allocate(networks[0]!, 'a');
    assert.deepEqual(left(), [0n, undefined]);
  });

  it("changes in two networks wait for each other if they share a tenant's quota", () => {
    const { setting, quotas, setTenant } = startQuotas();
    setTenant({ vrfs: [['default', 0]], addresses: 1 });
    const [first, second] = [1, 2].map((n) => quotas.lockKeysOf(SCOPE, [setting.add(`lan${n}`, `10.${n}.0.0/24`)]));
    assert.deepEqual([first!.length, first], [1, second]);
  });

  it('a token is charged for an address in a network that does not exist before the change', () => {
    const other = new Setting();
    const events = other.decide(other.add('new', '10.0.0.0/24'), 'web');
    assert.deepEqual(startQuotas().quotas.charge(CI, events), [{ ...events[0], allocated_by: 'ci' }]);
  });

  it('a pool without a quota does not make changes wait for each other', () => {
    const { setting, quotas } = startQuotas();
    const lan = setting.add('lan', '10.0.0.0/24', { pools: [POOL] });
    assert.deepEqual(quotas.lockKeysOf(SCOPE, [lan]), []);
  });

  it("the addresses that a change holds count against a token's quota only if they are charged to it", () => {
    const { setting, quotas } = startQuotas();
    const lan = setting.add('lan', '10.0.0.0/24', { unique_mac: true });
    const allocateAndHold = (charged_to: string) => {
      const holds = ['10.0.0.8', '10.0.0.9'].map((range): PoolEvent => {
        const hold = { reservation: range, range, reason: 'held', held_for: ['hv1'], charged_to };
        return { type: 'reservation_added', network: 'lan', ...hold, ...setting.origin };
      });
      return quotas.charge(CI, [...holds, ...setting.decide(lan, 'web')]);
    };
    assert.equal(allocateAndHold('other').length, 3);
    assert.throws(() => allocateAndHold('ci'), { message: /^The token ci would have more held addresses/ });
  });
});
