import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ListedVm } from '../../src/api/schemas/vms.ts';
import type { Host } from '../../src/client/client.ts';
import { vmStateOf } from '../../src/web/vms/state.ts';

describe('the state of a VM in the list', () => {
  it('the state in the console\'s VM list names a VM\'s most serious problem, or is "Seen" or "Allocated" if the VM has no problem', () => {
    const hosts = ['online', 'offline', 'dead'].map((status) => ({
      name: status,
      status,
      networks: [{ id: 'lan' }],
      missing_vms: [],
    }));
    const nic = { mac: '52:54:00:00:00:01', addresses: [{ network_id: 'lan' }] };
    const vm = { host: 'online', migrating_to: null, nics: [nic], seen_at: '2026-01-31T12:00:00Z' };
    for (const [change, expected] of [
      [{}, 'Seen'],
      [{ seen_at: undefined }, 'Allocated'],
      [{ conflict_with: '52:54:00:00:00:02', host: 'dead' }, 'Conflict'],
      [{ reported_conflict: true, conflict_accepted: true }, 'Conflict'],
      [{ host: 'dead' }, 'Hypervisor dead'],
      [{ host: 'offline' }, 'Hypervisor offline'],
      [{ missing: true }, 'VM not found'],
      [{ migrating_to: 'other' }, 'Migrating'],
      [{ host: 'typo' }, 'Unknown hypervisor'],
      [{ host: 'hook-only', nics: [{ ...nic, addresses: [{ network_id: 'unserved' }] }] }, 'Seen'],
      [{ nics: [{ ...nic, mac: null }] }, 'No MAC'],
    ] as const) {
      assert.equal(vmStateOf({ ...vm, ...change } as ListedVm, hosts as Host[])[0], expected);
    }
  });
});
