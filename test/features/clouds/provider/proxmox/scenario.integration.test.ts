import { PROXMOX } from '../../../../../src/features/clouds/provider/proxmox/type.ts';
import { describeScenario, rewriting } from '../site-scenario.ts';
import { FakeProxmox } from './fake.ts';

describeScenario(
  'a fake of Proxmox VE',
  async () => {
    const fake = await FakeProxmox.start();
    const changes = rewriting((subnets) => {
      fake.vnets.clear();
      for (const { number, name, cidr, gateway, addresses } of subnets) {
        fake.vnets.set(`vnet${number}`, { zone: 'z1', alias: name, subnets: [{ cidr, gateway }] });
        for (const { ip, mac } of addresses) {
          const config = { net0: `virtio=${mac},bridge=vnet${number}`, ipconfig0: `ip=${ip}/25` };
          fake.guests.set(100 + number, { type: 'qemu', node: 'pve1', config });
        }
      }
    });
    return { type: PROXMOX, settings: fake.settings, secrets: fake.secrets, ...changes, close: () => fake.close() };
  },
  { resize: 'its CIDR is a part of its id' },
);
