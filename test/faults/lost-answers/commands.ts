// The commands that change something through the API.
import assert from 'node:assert/strict';
import { Client } from '../../../src/client/client.ts';
import type { CommandCase } from './command-site.ts';
import {
  addHosts,
  addNodeToken,
  assertSyncCanceled,
  asSignedInUser,
  clusterOf,
  declinedAddress,
  deliveries,
  driftOf,
  failedDelivery,
  failedProposal,
  followedBy,
  fragment,
  grownSubnet,
  laterSync,
  newMachine,
  otherMac,
  propose,
  proposeAsOther,
  realizedNetwork,
  recommended,
  report,
  savePlan,
  strayDevice,
  strayTag,
  stuckSync,
  syncedSubnet,
} from './preparations.ts';

const LAN = 'network add 10.1.0.0/24 --name lan --gateway 10.1.0.1';
const LAN6 = 'network add fd00:1::/64 --name lan6';
const DUAL = [LAN, LAN6, 'allocate web1 -n lan,lan6 --mac 52:54:00:00:00:01 --host hv1'];
const TWO_NICS = [LAN, LAN6, 'vm set web1 --nic eth0,network=lan --nic eth1,network=lan,network=lan6'];
const SITE = 'network add 10.0.0.0/16 --container --name site';
const POOL = [LAN, 'pool add vip -n lan --range 10.1.0.240-10.1.0.249'];
const RENUMBERING = [...DUAL, 'network add 10.2.0.0/24 --name new', 'renumber start lan --to new'];
const PLAN = { 'plan.json': '{"container":"10.0.0.0/16","requirements":[{"name":"web","prefix_length":24}]}' };
const PROVIDER = 'provider add lab --type fake --every 0';
const rowsOf = (count: number) => Array.from({ length: count }, (_, nth) => `vm-${nth}\n`).join('');

/** Checks that the secret that the user was shown first is the one that works. */
const showsValidSecret: CommandCase['verify'] = async ([first], { url }) => {
  await new Client({ server: url, token: first?.stdout.trim() }).tokens.list();
};

/** The cases that were once done in several requests, or twice. */
const QUICK: readonly CommandCase[] = [
  { given: DUAL, line: 'allocation edit web1 --mac 52:54:00:00:00:02 -d shop' },
  { given: DUAL, line: 'allocation edit 10.1.0.2 --mac 52:54:00:00:00:02' },
  { given: DUAL, line: 'release --vm web1' },
  { given: TWO_NICS, line: 'release --vm web1 --nic eth1' },
  {
    line: 'cluster remove-node 3',
    options: clusterOf,
    prepare: addNodeToken,
    verify: async (_, { client }) => {
      assert.deepEqual(
        (await client.tokens.list()).map(({ name }) => name),
        ['observer', 'root'],
      );
    },
  },
  { given: [SITE], prepare: fragment, line: 'recommendation plan $ID --apply' },
  {
    given: ['network add 10.8.0.0/22 --name big'],
    files: { 'vms.csv': `vm_id\n${rowsOf(501)}` },
    line: 'allocate --from @vms.csv -n big -q',
  },
  { given: [...DUAL, 'allocate web2 -n lan --host hv1'], line: 'vm move --from hv1 --to hv2 --force' },
  { line: 'allocate --hostname printer', actsAnew: true },
  { line: 'token rotate root -q', verify: showsValidSecret },
  { line: 'token create anna --role admin -q', verify: showsValidSecret },
];

const ADDRESSES: readonly CommandCase[] = [
  { given: [LAN, LAN6], line: 'allocate web1 -n lan,lan6 --mac auto --tags a' },
  { line: 'allocate --ip 172.16.0.9' },
  { line: 'allocate --count 3 --separate', actsAnew: true },
  {
    files: { 'devices.csv': 'network,hostname\ndefault,a\ndefault,b\n' },
    line: 'allocate --from @devices.csv',
    actsAnew: true,
  },
  { files: { 'vms.csv': `vm_id\n${rowsOf(3)}` }, line: 'allocate --from @vms.csv --atomic' },
  { given: [LAN, LAN6, 'allocate web1 -n lan,lan6'], line: 'allocation edit web1 --mac auto' },
  { given: ['allocate --hostname printer'], line: 'allocation edit printer --ip 172.16.0.9' },
  { given: ['allocate web1'], line: 'allocation renew web1 --ttl 1h' },
  { given: ['allocate --ip 172.16.0.9'], line: 'allocation claim 172.16.0.9 --vm web1' },
  { given: ['allocate a', 'allocate b'], line: 'release 172.16.0.2 172.16.0.3' },
  { given: TWO_NICS, line: 'release --vm web1 --network lan' },
  { given: [LAN, LAN6], line: 'vm set web1 --network lan,lan6 --mac auto' },
  { given: TWO_NICS, line: 'vm set web1 --nic eth1-' },
  { given: DUAL, line: 'vm set web1 --ip 10.1.0.50,fd00:1::50 --replace' },
  { given: DUAL, line: 'vm set web1 --hostname shop' },
  { given: DUAL, line: 'vm move web1 --to hv2 --force' },
  { given: [...DUAL, 'allocate web2'], line: 'vm delete web1 web2' },
  { given: [...DUAL, 'vm delete web1'], line: 'vm restore web1' },
  {
    given: [...DUAL, 'allocate web2 --host hv1'],
    files: { live: 'web2\n' },
    line: 'reconcile --live @live --host hv1 --force --apply',
  },
  { given: DUAL, line: 'exemption add web1' },
  { given: [...DUAL, 'exemption add web1'], line: 'exemption delete web1' },
  { given: [LAN], line: 'host add hv2 --network lan --url https://ippool.example:8443' },
  { given: DUAL, prepare: addHosts, line: 'host declare-dead hv1 --force' },
  { given: [LAN], prepare: followedBy(addHosts, 'host declare-dead hv2 --force'), line: 'host delete hv2' },
  { given: [LAN], prepare: newMachine, line: 'host replace hv1 --force' },
  { given: DUAL, prepare: addHosts, line: 'fenced-group set ha --hosts hv1,hv2 --vms web1' },
  {
    given: [...DUAL, 'allocate web2'],
    prepare: followedBy(addHosts, 'fenced-group set ha --hosts hv1,hv2 --vms web1'),
    line: 'fenced-group set ha --vms web2',
  },
  {
    given: DUAL,
    prepare: followedBy(addHosts, 'fenced-group set ha --hosts hv1,hv2 --vms web1'),
    line: 'fenced-group delete ha',
  },
  { given: [LAN], files: { 'vms.csv': 'vm_id,ip\na,10.1.0.5\nb,10.1.0.6\n' }, line: 'import @vms.csv' },
  {
    given: ['allocate web1 --ttl 60'],
    prepare: ({ app }) => void app.pass(61_000),
    line: 'job run expired_allocations --apply',
  },
  { options: () => ({ waitFor: ['hv1'], isVolatile: true }), line: 'resume' },
];

const NETWORKS: readonly CommandCase[] = [
  { line: LAN },
  { given: [LAN], line: 'network update lan --gateway 10.1.0.254 --exclude 10.1.0.9 --tags a' },
  { given: [LAN, LAN6], line: 'network delete lan lan6' },
  { given: [LAN, 'network delete lan'], line: 'network restore lan' },
  { given: [SITE], line: 'network carve site --length 24 --name web' },
  { given: [SITE], line: 'network carve site --length 24 --count 2', actsAnew: true },
  { given: DUAL, line: 'network split lan --length 25 --gateway first' },
  { given: [...DUAL, 'network add 10.1.1.0/24'], line: 'network merge lan --length 23' },
  { given: DUAL, line: 'network resize lan --cidr 10.1.0.0/23' },
  { given: DUAL, line: 'network move lan --to blue' },
  { given: [LAN], line: 'pool add vip -n lan --share 10' },
  { given: POOL, line: 'pool update vip -n lan --quota 5' },
  { given: POOL, line: 'pool delete vip -n lan' },
  { given: [LAN], line: 'reservation add 10.1.0.10-10.1.0.20 --reason printers' },
  { given: [LAN, 'reservation add 10.1.0.10'], line: 'reservation delete 10.1.0.10' },
  { given: [SITE], files: PLAN, line: 'plan @plan.json --save' },
  { given: [SITE], files: PLAN, line: 'plan @plan.json --apply' },
  { given: [SITE], files: PLAN, prepare: savePlan, line: 'plan apply $ID' },
  { given: [SITE], files: PLAN, prepare: followedBy(savePlan, 'network add 10.0.0.0/24'), line: 'plan rebase $ID' },
  { given: [SITE], files: PLAN, prepare: savePlan, line: 'plan discard $ID' },
  { given: RENUMBERING.slice(0, -1), line: 'renumber start lan --to new' },
  { given: RENUMBERING, line: 'renumber pause lan' },
  { given: [...RENUMBERING, 'renumber pause lan'], line: 'renumber resume lan' },
  { given: RENUMBERING, line: 'renumber abort lan' },
  { given: RENUMBERING, prepare: ({ app }) => app.renumberingJob.run(), line: 'renumber confirm lan --vm-id web1' },
  {
    given: [...RENUMBERING, 'renumber abort lan'],
    prepare: ({ app }) => app.renumberingJob.run(),
    line: 'renumber delete lan',
  },
  ...['plan $ID --apply', 'dismiss $ID --reason soon'].map((words) => ({
    given: ['network add 10.1.0.0/28 --name full', 'allocate -n full --count 13'],
    prepare: recommended('resize'),
    line: `recommendation ${words}`,
  })),
];

const SERVICE: readonly CommandCase[] = [
  { given: ['token create a --role viewer', 'token create b --role viewer'], line: 'token revoke a b' },
  { given: ['token create anna --role admin'], line: 'token rotate anna --grace 1h -q', verify: showsValidSecret },
  { line: 'tenant set acme --vrf blue' },
  { given: ['tenant set acme --vrf blue'], line: 'tenant delete acme' },
  { line: 'webhook add https://hooks.example.com/a' },
  { given: ['webhook add https://hooks.example.com/a'], line: 'webhook remove https://hooks.example.com/a' },
  {
    options: () => ({ webhookAllow: ['127.0.0.1'] }),
    prepare: failedDelivery,
    line: 'webhook resend $ID',
    verify: () => assert.equal(deliveries.length, 1),
  },
  {
    line: 'cluster add-node 4 10.0.0.4:5001',
    options: clusterOf,
    verify: async (_, { client }) => assert.equal((await client.cluster.status()).members.length, 4),
  },
];

const CLOUDS: readonly CommandCase[] = [
  { given: ['account set aws:1 --name shop --regions a'], line: 'account set aws:1 --regions b --labels team=web' },
  { files: { 'accounts.csv': 'key,name\naws:1,shop\n' }, line: 'account import @accounts.csv' },
  { given: ['account set aws:1'], line: 'account delete aws:1' },
  { given: [PROVIDER], line: 'provider add lab --set subnets=2' },
  { given: [PROVIDER], line: 'provider sync lab' },
  { given: [PROVIDER], prepare: stuckSync, line: 'provider cancel lab', verify: (_, site) => assertSyncCanceled(site) },
  { given: [PROVIDER], line: 'provider limits lab --per-hour 5' },
  { given: [PROVIDER], line: 'provider freeze lab' },
  { given: [PROVIDER, 'provider freeze lab'], line: 'provider unfreeze lab' },
  { given: [PROVIDER], line: 'provider remove lab' },
  {
    given: [LAN],
    files: { leases: '0 52:54:00:00:00:09 10.1.0.9 pc *\n' },
    line: 'observe --name dhcp1 @leases',
  },
  { given: ['policy set lab --approvals two'], line: 'policy set lab --expires 1d' },
  { given: ['policy set lab --approvals two'], line: 'policy remove lab' },
  { given: ['rule set lab --severity info'], line: 'rule set lab --tag env' },
  { given: ['rule set lab --severity info'], line: 'rule delete lab' },
  { given: [LAN], prepare: report('subnet'), line: 'link add $ID -n lan' },
  { given: [LAN], prepare: followedBy(report('subnet'), 'link add $ID -n lan'), line: 'link delete lan' },
  { prepare: report('network'), line: 'mapping set $ID --to-vrf lab' },
  { prepare: followedBy(report('network'), 'mapping set $ID --to-vrf lab'), line: 'mapping delete $ID' },
  { prepare: report('subnet'), line: 'drift import --apply' },
  { prepare: strayDevice, line: 'drift decline --apply' },
  { prepare: otherMac, line: 'drift adopt --apply' },
  { prepare: declinedAddress, line: 'drift release --apply' },
  { given: [LAN], prepare: report('subnet'), line: 'drift link --apply' },
  { prepare: driftOf(grownSubnet), line: 'drift correct $ID --apply' },
  { prepare: driftOf(grownSubnet), line: 'drift unlink $ID --apply' },
  { prepare: driftOf(report('subnet')), line: 'drift ignore $ID --reason soon --until 2999-01-01' },
  {
    prepare: followedBy(driftOf(report('subnet')), 'drift ignore $ID --reason soon --until 2999-01-01'),
    line: 'drift unignore $ID',
  },
  {
    given: ['network add 10.1.2.0/24 --account onprem:fake-1 --region region-1', PROVIDER],
    prepare: laterSync,
    line: 'drift create-subnet --apply',
  },
  { given: [PROVIDER], prepare: syncedSubnet, line: 'proposal add $ID --kind tag_subnet --tag a=b --apply' },
  ...[
    'network add 10.1.3.0/24 --account onprem:fake-1 --region region-1',
    'network carve 10.1.4.0/22 --length 26 --name app',
  ].map((words) => ({
    given: [PROVIDER, 'network add 10.1.4.0/22 --container --account onprem:fake-1 --region region-1'],
    prepare: syncedSubnet,
    line: `${words} --realize --provider lab --apply`,
  })),
  {
    given: [`${PROVIDER} --set subnets=1`, 'policy set lab --provider lab --may-delete subnet-1-1-1'],
    prepare: syncedSubnet,
    line: 'drift delete-subnet --apply',
  },
  {
    given: [PROVIDER],
    prepare: strayTag,
    line: 'drift tag-subnet --apply',
  },
  { given: [PROVIDER], prepare: realizedNetwork, line: 'network decommission app --apply' },
  {
    given: [PROVIDER, 'policy set lab --provider lab --approvals two'],
    options: asSignedInUser,
    prepare: proposeAsOther,
    line: 'proposal approve $ID --apply',
  },
  { given: [PROVIDER], prepare: failedProposal, line: 'proposal retry $ID --apply' },
  { given: [PROVIDER], prepare: propose, line: 'proposal comment $ID --text fine' },
  { given: [PROVIDER], prepare: propose, line: 'proposal withdraw $ID' },
  { given: [PROVIDER], prepare: proposeAsOther, line: 'proposal reject $ID --reason no' },
];

export const COMMAND_CASES: readonly CommandCase[] = [
  ...QUICK.map((each) => ({ ...each, isQuick: true })),
  ...ADDRESSES,
  ...NETWORKS,
  ...SERVICE,
  ...CLOUDS,
];
