import assert from 'node:assert/strict';
import type { NetworkAllocation } from '../../../../src/api/schemas/allocations.ts';
import type { Tenure } from '../../../../src/api/schemas/history.ts';
import type { Network } from '../../../../src/api/schemas/networks.ts';
import { formatAddress } from '../../../../src/base/net/address.ts';
import { type Cidr, formatCidr } from '../../../../src/base/net/cidr.ts';
import { type Api, expect, query } from './api.ts';
import { type ModelAllocation, type ModelNetwork, type Refusal, VrfModel } from './model.ts';
import { type Reference, type Step, VRFS } from './steps.ts';

/** Two networks side by side, and one that overlaps both: the offset of each, and its prefix length. */
const CIDRS = [
  [0n, 29],
  [8n, 30],
  [0n, 28],
] as const;
const WHOLE = 2;

/** Takes steps on the service and on the model, and compares the response to each. */
export class VrfRun {
  readonly #api: Api;
  readonly #number: number;
  readonly #base: bigint;
  readonly #model = new VrfModel();
  /** Of all networks, also removed ones. */
  readonly #ids: string[] = [];

  /** @param number of the run: each has 16 addresses of 10.0.0.0/8 and its names to itself, so that runs share a service */
  constructor(api: Api, number: number) {
    this.#api = api;
    this.#number = number;
    this.#base = (10n << 24n) + BigInt(number) * 16n;
  }

  async take(step: Step): Promise<void> {
    if (step.do === 'restart') return this.#api.restart();
    const vrf = 'vrf' in step ? VRFS[step.vrf] : undefined;
    switch (step.do) {
      case 'add':
        return this.#add(vrf ?? '', this.#cidr(step.cidr), this.#name(step.name));
      case 'resize':
        return this.#resize(this.#text(step.network), vrf, this.#cidr(step.cidr));
      case 'remove':
        return this.#remove(this.#text(step.network), vrf);
      case 'allocate':
        return this.#allocate(this.#text(step.network), vrf, `vm-${step.vm}`, this.#ip(step.ip));
      case 'get':
        return this.#get(this.#text(step.network), vrf, `vm-${step.vm}`);
      case 'release':
        return this.#release(this.#text(step.network), vrf, `vm-${step.vm}`);
      case 'releaseByIp':
        return this.#releaseByIp(this.#ip(step.ip) ?? '', vrf);
      case 'history':
        return this.#history(this.#ip(step.ip) ?? '', vrf);
      case 'byId':
        return this.#byId(this.#model.allocations[step.n]);
      case 'releaseById':
        return this.#releaseById(this.#model.allocations[step.n]);
      case 'list':
        return this.#list(vrf);
    }
  }

  /** Compares everything that the service knows of this run. */
  async compare(): Promise<void> {
    const { allocations } = this.#model;
    const places = new Map(allocations.map(({ ip, network: { vrf } }) => [`${vrf} ${ip}`, { ip, vrf }]));
    await Promise.all([
      ...[undefined, ...VRFS].map((vrf) => this.#list(vrf)),
      ...this.#ids.map((id) => this.#network(id)),
      ...allocations.map((one) => this.#byId(one)),
      ...[...places.values()].map(({ ip, vrf }) => this.#history(ip, vrf)),
    ]);
  }

  async #network(id: string): Promise<void> {
    const network = this.#model.networks.find((one) => one.id === id);
    const expected = network ? 200 : { code: 'network_not_found' };
    const found = await expect<Network>(this.#api, expected, 'GET', pathOf(id, undefined));
    if (network) assert.deepEqual([found?.vrf, found?.cidr], [network.vrf, formatCidr(network.cidr)]);
  }

  async #add(vrf: string, cidr: Cidr, name: string | undefined): Promise<void> {
    const expected = this.#model.refusalOfNetwork(vrf, cidr, name) ?? 201;
    const added = await expect<Network>(this.#api, expected, 'POST', '/networks', {
      cidr: formatCidr(cidr),
      vrf,
      name,
    });
    if (!added) return;
    assert.ok(!this.#ids.includes(added.id), `${added.id} is new`);
    this.#ids.push(added.id);
    this.#model.networks.push({ id: added.id, vrf, cidr, name });
  }

  async #resize(text: string, vrf: string | undefined, cidr: Cidr): Promise<void> {
    const network = this.#model.resolve(text, vrf);
    const refusal = isRefusal(network) ? network : this.#model.refusalOfCidr(network, cidr);
    await expect(this.#api, refusal ?? 200, 'PATCH', pathOf(text, vrf), { cidr: formatCidr(cidr) });
    if (!refusal && !isRefusal(network)) network.cidr = cidr;
  }

  async #remove(text: string, vrf: string | undefined): Promise<void> {
    const network = this.#model.resolve(text, vrf);
    const isUsed = !isRefusal(network) && this.#model.live(network).length > 0;
    const expected = isRefusal(network) ? network : isUsed ? { code: 'network_in_use' } : 204;
    await expect(this.#api, expected, 'DELETE', pathOf(text, vrf));
    if (expected === 204) this.#model.networks = this.#model.networks.filter((one) => one !== network);
  }

  async #allocate(text: string, vrf: string | undefined, vm: string, ip: string | undefined): Promise<void> {
    const network = this.#model.resolve(text, vrf);
    const body = { network: text, vrf, vm_id: vm, ip };
    if (isRefusal(network)) {
      await expect(this.#api, network, 'POST', '/allocations', body);
      return;
    }
    const before = this.#ownedBy(network, vm);
    if (before) {
      const expected = ip === undefined || ip === before.ip ? 200 : { code: 'address_mismatch' };
      const again = await expect<NetworkAllocation>(this.#api, expected, 'POST', '/allocations', body);
      if (again) same(again, before);
      return;
    }
    const expected = this.#model.refusalOfAllocation(network, ip) ?? 201;
    const made = await expect<NetworkAllocation>(this.#api, expected, 'POST', '/allocations', body);
    if (!made) return;
    assert.ok(ip === undefined ? this.#model.free(network).includes(made.ip) : made.ip === ip, `${made.ip} is free`);
    assert.ok(!this.#model.allocations.some(({ id }) => id === made.id), `${made.id} is new`);
    const allocation = { id: made.id, network, ip: made.ip, vm, isReleased: false };
    this.#model.allocations.push(allocation);
    same(made, allocation);
  }

  async #get(text: string, vrf: string | undefined, vm: string): Promise<void> {
    const owned = this.#resolveOwned(text, vrf, vm);
    const expected = isRefusal(owned) ? owned : 200;
    const path = `/ip/${vm}${query({ network: text, vrf })}`;
    const found = await expect<{ ip: string }>(this.#api, expected, 'GET', path);
    if (!isRefusal(owned)) assert.equal(found?.ip, owned.ip);
  }

  async #release(text: string, vrf: string | undefined, vm: string): Promise<void> {
    const owned = this.#resolveOwned(text, vrf, vm);
    const path = `/ip/release/${vm}${query({ network: text, vrf })}`;
    await expect(this.#api, isRefusal(owned) ? owned : 200, 'DELETE', path);
    if (!isRefusal(owned)) owned.isReleased = true;
  }

  async #releaseByIp(ip: string, vrf: string | undefined): Promise<void> {
    const network = this.#model.at(ip, vrf, 'invalid_address');
    const found = isRefusal(network) ? undefined : this.#model.live(network).find((one) => one.ip === ip);
    const expected = isRefusal(network) ? network : found ? 200 : { code: 'allocation_not_found' };
    await expect(this.#api, expected, 'DELETE', `/ip/release-by-ip/${ip}${query({ vrf })}`);
    if (found) found.isReleased = true;
  }

  async #history(ip: string, vrf: string | undefined): Promise<void> {
    const network = this.#model.at(ip, vrf, 'none');
    const isAmbiguous = isRefusal(network) && network.candidates !== undefined;
    const path = `/history${query({ ip, vrf })}`;
    const found = await expect<Tenure[]>(this.#api, isAmbiguous ? network : 200, 'GET', path);
    if (!found) return;
    const only = vrf ?? (isRefusal(network) ? undefined : network.vrf);
    assert.deepEqual(
      found.map((one) => [one.vrf, one.vm_id, one.until !== null]),
      this.#model.history(ip, only).map((one) => [one.network.vrf, one.vm, one.isReleased]),
      path,
    );
  }

  async #byId(allocation: ModelAllocation | undefined): Promise<void> {
    const path = `/allocations/${allocation?.id ?? '0a000001-0'}`;
    const expected = allocation ? 200 : { code: 'allocation_not_found' };
    const found = await expect<NetworkAllocation>(this.#api, expected, 'GET', path);
    if (found && allocation) same(found, allocation);
  }

  async #releaseById(allocation: ModelAllocation | undefined): Promise<void> {
    const expected = allocation && !allocation.isReleased ? 204 : { code: 'allocation_not_found' };
    await expect(this.#api, expected, 'POST', `/allocations/${allocation?.id ?? '0a000001-0'}/release`, {});
    if (allocation) allocation.isReleased = true;
  }

  async #list(vrf: string | undefined): Promise<void> {
    const cidr = formatCidr(this.#cidr(WHOLE));
    const found = await expect<NetworkAllocation[]>(this.#api, 200, 'GET', `/allocations${query({ cidr, vrf })}`);
    const expected = this.#model.live().filter(({ network }) => vrf === undefined || network.vrf === vrf);
    assert.deepEqual(
      found?.map((one) => `${one.network_id} ${one.ip} ${one.vm_id} ${one.id}`).sort(),
      expected.map((one) => `${one.network.id} ${one.ip} ${one.vm} ${one.id}`).sort(),
    );
  }

  #resolveOwned(text: string, vrf: string | undefined, vm: string): ModelAllocation | Refusal {
    const network = this.#model.resolve(text, vrf);
    return isRefusal(network) ? network : (this.#ownedBy(network, vm) ?? { code: 'allocation_not_found' });
  }

  #ownedBy(network: ModelNetwork, vm: string): ModelAllocation | undefined {
    return this.#model.live(network).find((one) => one.vm === vm);
  }

  #text({ by, n }: Reference): string {
    if (by === 'id') return this.#ids[n % Math.max(1, this.#ids.length)] ?? 'net-none';
    return by === 'name' ? (this.#name(n % 2) ?? '') : formatCidr(this.#cidr(n % CIDRS.length));
  }

  #name(n: number): string | undefined {
    return n < 2 ? `net${n}-${this.#number}` : undefined;
  }

  #cidr(n: number): Cidr {
    const [offset, prefixLength] = CIDRS[n] ?? CIDRS[0];
    return { family: 4, base: this.#base + offset, prefixLength };
  }

  #ip(n: number): string | undefined {
    return n < 0 ? undefined : formatAddress(4, this.#base + BigInt(n));
  }
}

function isRefusal(found: object): found is Refusal {
  return 'code' in found;
}

function pathOf(network: string, vrf: string | undefined): string {
  return `/networks/${encodeURIComponent(network)}${query({ vrf })}`;
}

function same(found: NetworkAllocation, { id, network, ip, vm, isReleased }: ModelAllocation): void {
  const { id: foundId, network_id, vrf, ip: foundIp, vm_id, status } = found;
  const expected = [id, network.id, network.vrf, ip, vm, isReleased ? 'released' : 'allocated'];
  assert.deepEqual([foundId, network_id, vrf, foundIp, vm_id, status], expected);
}
