import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { detailsOfSentence, kindOfGuestSentence } from '../../../../src/api/values/released-sentences.ts';
import { startSite } from './site.ts';

async function start(t: TestContext) {
  const site = await startSite(t);
  const hv1 = await site.register(1);
  await hv1.declare(1);

  /** Reports one problem. Returns whether the host is in step, and how the summary rates the problems of its VMs. */
  const effectOf = async (text: string, details?: object) => {
    await hv1.report({ problems: [text], ...(details && { problem_details: [details] }) });
    const { vm_problems } = await site.admin.summary();
    const ratings = vm_problems.map(({ severity, code, vm_ids }) => `${severity} ${code} ${vm_ids.join()}`);
    return { isInStep: (await site.admin.hosts.get('hv1')).in_step, ratings };
  };
  return { ...site, hv1, effectOf };
}

const LOSS = 'VM vm1 (web) has lost the address 10.9.0.5, which may belong to another VM now';
const OF_LOSS = { vm_id: 'vm1', hostname: 'web', ip: '10.9.0.5' };
const SENTENCES = [
  [`${LOSS}, but its guest may still use it. Stop and start the VM`, { kind: 'lost_address', ...OF_LOSS }],
  [`${LOSS}. It gets a new address at its next start`, { kind: 'changed_address', ...OF_LOSS }],
  ['Further VMs have lost addresses: 3. See journalctl -u ippool-agent on hv1', { kind: 'further_losses' }],
  ['VM vm1 probably runs on both hv1 and hv2, which has taken it over', { kind: 'second_guest', vm_id: 'vm1' }],
  ['VM vm1: 10.9.0.5 cannot be held for it: it is taken', { kind: 'vm', vm_id: 'vm1' }],
  [
    'dnsmasq is not running. The agent has just started, so the host may still be booting',
    { kind: 'dnsmasq', is_starting: true },
  ],
  ['dnsmasq does not listen on an address in fd00::/64: add one', { kind: 'other', networks: ['fd00::/64'] }],
  ['The port vnet3 is down, so its guest is cut off. On the host, run: ip link', { kind: 'port', networks: [] }],
  ['The ports vnet3, vnet4 are down, so their guests are cut off. Stop them', { kind: 'port', networks: [] }],
  ['Network dmz not found in the VRF default: add it', { kind: 'binding', networks: [] }],
  ['Network 10.8.0.0/24 not found in the VRF default: add it', { kind: 'binding', networks: ['10.8.0.0/24'] }],
  ['No network of the VRF lab enforces unique MACs: run ippool network update', { kind: 'binding', networks: [] }],
  ['The disk is full', { kind: 'other' }],
] as const;

describe('the kind of a problem', () => {
  for (const [sentence, details] of SENTENCES) {
    it(`a problem of any wording has the effect of the sentence of 1.2.0: ${sentence}`, async (t) => {
      assert.deepEqual(detailsOfSentence(sentence), details);
      const { effectOf } = await start(t);
      assert.deepEqual(await effectOf('It has other words', details), await effectOf(sentence));
    });
  }

  it('the kind counts, whatever the text says, and an unknown or missing kind is not health', async (t) => {
    const { effectOf } = await start(t);
    const lost = { isInStep: true, ratings: ['error guest_problem vm1'] };
    assert.deepEqual(await effectOf('It fails', { kind: 'lost_address', vm_id: 'vm1' }), lost);
    assert.deepEqual(await effectOf('It fails'), { isInStep: false, ratings: [] });
    assert.deepEqual(await effectOf(LOSS, { kind: 'of_a_later_release' }), { isInStep: false, ratings: [] });
  });

  it('details that do not match the problems are refused', async (t) => {
    const { hv1 } = await start(t);
    const report = { problems: ['It fails', 'It fails too'], problem_details: [{ kind: 'other' }] };
    await assert.rejects(hv1.report(report), { status: 400, message: /one entry for each of problems/ });
  });

  it("1.2.0 says at the end of a guest's problem that a copy is stopped", () => {
    assert.equal(kindOfGuestSentence('It has the UUID of 101. The copy is not running'), 'stopped_copy');
    assert.equal(kindOfGuestSentence('It has the UUID of 101'), 'unserved');
  });
});
