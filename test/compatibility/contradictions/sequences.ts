// The requests with which earlier releases wrote a journal that they refused at their next start.
import { setTimeout as delay } from 'node:timers/promises';
import type { Client, Request } from './client.ts';

export const UUID = '0b2f4a0e-1c5d-4e7a-9f3b-6d8c2e1a7b90';

type Sequence = (client: Client, attempt: number) => Promise<void>;

const floating = (vm_id: string) => ({
  network: 'web',
  vm_id,
  nic: 'vip',
  hostname: vm_id,
  ip: '10.1.0.5',
  floating: true,
});
const bulk = (...requests: object[]): Request => ['POST', '/allocations/bulk', { requests }];

async function addWeb(client: Client): Promise<void> {
  const settings = { strategy: 'lowest', cooldown_seconds: 0, sticky_seconds: 0 };
  await client.must('POST', '/networks', { name: 'web', cidr: '10.1.0.0/24', gateway: '10.1.0.4', ...settings });
}

async function giveToLb1(client: Client): Promise<void> {
  await addWeb(client);
  await client.must('POST', '/allocations', floating('lb1'));
}

/** Not every release has the routes for VMs. */
async function deletionOfLb1(client: Client): Promise<Request> {
  const { status } = await client.send('GET', '/vms/lb1');
  return ['DELETE', status === 200 ? '/vms/lb1' : '/ip/release/lb1?network=*'];
}

async function takeOverBesideDelete(client: Client): Promise<void> {
  await giveToLb1(client);
  await client.together(bulk(floating('lb2')), await deletionOfLb1(client));
}

async function untilExpired({ expires_at }: Record<string, unknown>): Promise<void> {
  await delay(Date.parse(String(expires_at)) - Date.now() + 2);
}

export const SEQUENCES: Readonly<Record<string, Sequence>> = {
  'two-takeovers': async (client) => {
    await giveToLb1(client);
    await client.must(...bulk(floating('lb2'), floating('lb3')));
  },

  'takeover-beside-delete': takeOverBesideDelete,

  'delete-beside-takeover': async (client) => {
    await giveToLb1(client);
    await client.together(await deletionOfLb1(client), bulk(floating('lb2')));
  },

  'takeover-given-away': async (client) => {
    await takeOverBesideDelete(client);
    for (const vm_id of ['a', 'b', 'c', 'other']) await client.must('POST', '/allocations', { network: 'web', vm_id });
  },

  'reconcile-beside-takeovers': async (client, attempt) => {
    await giveToLb1(client);
    const takeovers = ['lb2', 'lb3', 'lb4'].map((vm_id): Request => ['POST', '/allocations', floating(vm_id)]);
    const reconcile: Request = ['POST', '/reconcile', { live: ['other'], force: true }];
    await client.together(...takeovers.toSpliced(3 - attempt, 0, reconcile));
  },

  'expiry-in-renumbering': async (client) => {
    await addWeb(client);
    await client.must('POST', '/networks', { name: 'new', cidr: '10.2.0.0/24' });
    const { id } = await client.must('POST', '/allocations', { network: 'web', ip: '10.1.0.50' });
    await client.must('POST', '/networks/web/renumbering', { to: 'new' });
    await untilExpired(
      await client.must('POST', '/allocations', { network: 'new', vm_id: 'v', ip: '10.2.0.50', ttl: 1 }),
    );
    await client.send('PATCH', `/allocations/${String(id)}`, { vm_id: 'v' });
  },

  'import-of-one-uuid': async (client) => {
    await addWeb(client);
    const allocations = [UUID, UUID.toUpperCase()].flatMap((vm_id, index) => [
      { vm_id, ip: `10.1.0.${10 + index}`, network: 'web' },
      { vm_id, ip: `10.1.0.${20 + index}` },
    ]);
    await client.must('POST', '/import', { allocations });
  },

  'expiry-of-one-nic': async (client) => {
    await addWeb(client);
    await client.must('POST', '/allocations', { network: 'web', vm_id: 'web' });
    await untilExpired(
      await client.must('POST', '/allocations', { network: 'web', vm_id: 'web', nic: 'eth1', ttl: 1 }),
    );
    await client.send('DELETE', '/ip/release/web?network=*');
  },
};
