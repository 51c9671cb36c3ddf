import { PROXMOX } from '../../../../../src/features/clouds/provider/proxmox/type.ts';
import type { WritableSite } from '../writing.ts';
import { Refusal } from './description.ts';
import { type FakeProxmox, TOKEN } from './fake.ts';

const REFUSALS = {
  throttled: new Refusal(500, "create sdn vnet object failed: cfs-lock 'domain-sdn' error: got lock request timeout"),
  transient: new Refusal(596, 'Connection timed out'),
  denied: new Refusal(403, 'Permission check failed (/sdn/zones/z1, SDN.Allocate)'),
};

/** The zone `z1` of a fake. */
export function writableProxmox(fake: FakeProxmox): WritableSite {
  return {
    type: PROXMOX,
    settings: fake.settings,
    secrets: fake.secrets,
    credentials: [TOKEN.slice(-36)],
    place: { account: 'onprem:test', region: '', zone: 'z1' },
    cidr: (n) => `10.8.${n}.0/24`,
    occupy({ network }) {
      fake.guests.set(100, {
        type: 'qemu',
        node: 'pve1',
        config: { net0: `virtio=BC:24:11:00:00:01,bridge=${network}` },
      });
      return () => fake.guests.delete(100);
    },
    fail(fault) {
      fake.intercept = (_, method) => (method === 'GET' ? undefined : REFUSALS[fault]);
      return () => (fake.intercept = undefined);
    },
    close: () => fake.close(),
  };
}
