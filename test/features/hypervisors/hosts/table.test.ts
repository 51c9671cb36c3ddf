// Compares the indexes of the table of hosts with a walk over all its reports.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { parseAddress } from '../../../../src/base/net/address.ts';
import type { HostEvent } from '../../../../src/features/hypervisors/host-state/events.ts';
import type { GuestsReported } from '../../../../src/features/hypervisors/host-state/guests.ts';
import { HostTable } from '../../../../src/features/hypervisors/host-state/table.ts';

const NAMES = ['a', 'b', 'c', 'd'];
const NETWORKS = ['lan', 'dmz'];
const IPS = ['10.0.0.1', '10.0.0.2'];
const MAC = '52:54:00:00:00:01';
const one = <T>(values: readonly T[]) => fc.constantFrom(...values);
const few = <T>(item: fc.Arbitrary<T>) => fc.array(item, { maxLength: 2 });
const maybe = <T>(item: fc.Arbitrary<T>) => fc.option(item, { nil: undefined, freq: 2 });
const origin = { name: one(NAMES), at: fc.nat(3) };
const place = { vrf: one(['default']), ip: one(IPS) };

const anyEvent = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.record({
      type: one(['host_reported']),
      ...origin,
      networks: fc.subarray(NETWORKS),
      peers: maybe(fc.subarray(NAMES)),
      settings: fc.subarray(NETWORKS).map((ids) => ids.map((network) => ({ network, keep_dhcp: true }))),
      inventory: maybe(few(fc.record({ addresses: few(fc.record(place)) }))),
      restored_at: maybe(fc.nat(1)),
      disputed: maybe(few(fc.record({ ...place, vm_id: one(['web', 'db']), mac: maybe(one([MAC])) }))),
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({
      type: one(['guests_reported']),
      ...origin,
      addresses: few(fc.record({ ...place, guest: one(['booting', 'running', 'stopped']) })),
      gone: few(fc.record(place)),
    }),
  },
  { weight: 1, arbitrary: fc.record({ type: one(['host_declared_dead', 'host_resumed', 'host_removed']), ...origin }) },
) as fc.Arbitrary<HostEvent | GuestsReported>;

/** Runs a check for each network after every event of random histories. */
async function always(check: (table: HostTable, network: string) => void): Promise<void> {
  const property = fc.property(fc.array(anyEvent, { minLength: 20, maxLength: 20 }), (events) => {
    const table = new HostTable();
    for (const event of events) {
      if (event.type === 'guests_reported') table.applyGuests(event);
      else table.apply(event);
      for (const network of NETWORKS) check(table, network);
    }
  });
  await fc.assert(property, { numRuns: 40 });
}

const reportOf = (table: HostTable, name: string) => table.all.get(name)?.report ?? assert.fail(name);
const valueOf = (ip: string) => parseAddress(ip)?.value ?? assert.fail(ip);

describe('the table of hosts', () => {
  it('a network waits for exactly those of its hosts that are awaited', () =>
    always((table, network) => {
      const expected = table.namesAwaited.filter((name) => table.guards(name, network));
      assert.deepEqual(table.namesAwaitedIn(network).toSorted(), expected.sort());
    }));

  it("the index of hosts lists a network's hosts alphabetically, and tells whether any is set up to keep the LAN's existing DHCP server", () =>
    always((table, network) => {
      const names = table.namesServing(network);
      const keeps = (name: string) => reportOf(table, name).settings?.some((each) => each.network === network);
      assert.deepEqual(table.sortedNamesServing(network), names.toSorted());
      assert.equal(table.isDhcpKept(network), names.some(keeps));
    }));

  it('the server can look up which hosts have a guest that is running with, or is statically configured with, a given IP address', () =>
    always((table, network) => {
      for (const ip of IPS) {
        const configures = (name: string) => table.inventories.get(name)?.uses.some((use) => use.ip === ip);
        const runs = (name: string) => /ing$/.test(table.guests.get(name)?.at({ vrf: 'default', ip })?.guest ?? '');
        assert.deepEqual(table.namesConfiguring(network, valueOf(ip)), table.namesServing(network).filter(configures));
        assert.deepEqual(
          table.namesRunning({ vrf: 'default', ip }).sort(),
          NAMES.filter((name) => runs(name) && !table.isDead(name)),
        );
      }
    }));

  it("the index of hosts finds the node of each Proxmox cluster that most recently reported the cluster's guests", () =>
    always((table, network) => {
      const nodes = table
        .namesServing(network)
        .flatMap((name) => (table.inventories.has(name) ? reportOf(table, name) : []));
      nodes.sort((a, b) => b.at - a.at);
      const latest = nodes.filter(
        (a) => a === nodes.find((b) => a === b || a.peers?.includes(b.name) || b.peers?.includes(a.name)),
      );
      assert.deepEqual(
        [...table.latestReporters(network)],
        latest.map(({ name }, rank) => [name, rank]),
      );
    }));

  it('given a VM ID, a MAC, or an address, the index of hosts finds the hosts that report a conflict over it after a backup restore', () =>
    always((table, network) => {
      const disputing = (field: 'vm_id' | 'mac' | 'ip', value: string) =>
        NAMES.filter(
          (name) =>
            table.serves(name, network) && reportOf(table, name).disputed?.some((each) => each[field] === value),
        );
      assert.deepEqual(table.namesDisputing(network, { vmId: 'web', addresses: [] }), disputing('vm_id', 'web'));
      assert.deepEqual(table.namesDisputing(network, { macs: [MAC], addresses: [] }), disputing('mac', MAC));
      for (const ip of IPS) {
        assert.deepEqual(table.namesDisputing(network, { addresses: [valueOf(ip)] }), disputing('ip', ip));
      }
    }));

  it('the revision number of the recovery state after a backup restore changes whenever the pending hosts or their conflicts change', async () => {
    const seen = new WeakMap<HostTable, Map<string, string>>();
    await always((table, network) => {
      const disputes = table.namesDisputing(network).map((name) => [name, reportOf(table, name).disputed]);
      const state = JSON.stringify([
        NAMES.map((name) => table.isAwaited(name)),
        table.awaitsAnyIn([{ id: network }]),
        disputes,
      ]);
      const states = seen.get(table) ?? new Map<string, string>();
      const key = `${table.recoveryRevision} ${network}`;
      assert.equal(state, states.get(key) ?? state);
      seen.set(table, states.set(key, state));
    });
  });
});
