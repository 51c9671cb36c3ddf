import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runAdvice } from '../../cli/remedies/advice.ts';
import { IP, ROW, start as startLinking } from '../../features/hypervisors/hosts/entered.ts';
import { codesOf, start } from './site.ts';

const UUID = '0B2F4A0E-1C5D-4E7A-9F3B-6D8C2E1A7B90';

/** Saved responses, the oldest first. */
const savedAt = (...addresses: string[]) =>
  addresses.map((ip, index) => ({ vm_id: `lost-${index}`, ip, allocated_at: `${2001 + index}-01-01T00:00:00Z` }));

describe('the search after an offer', () => {
  const pools = [{ name: 'vms', range: '10.1.0.100-10.1.0.139' }];
  const ranges = ['10.1.0.10-10.1.0.49', '10.1.200.10-10.1.200.49'];
  for (const [title, network, lost, next, pool] of [
    ['skips a quarter of the network after the newest lost address', {}, ['10.1.0.90', '10.1.0.10'], '10.1.0.74'],
    ['wraps around', {}, ['10.1.0.250'], '10.1.0.60'],
    ['skips at most 1,024 addresses', { cidr: '10.1.0.0/16' }, ['10.1.0.10'], '10.1.4.11'],
    ['skips as many in IPv6', { cidr: 'fd00::/64' }, ['fd00::10'], 'fd00::411'],
    ['skips a quarter of a range', { cidr: '10.1.0.0/16', ranges: [ranges[0]] }, ['10.1.0.10'], '10.1.0.20'],
    ['counts no address between two ranges', { cidr: '10.1.0.0/16', ranges }, ['10.1.0.40'], '10.1.200.20'],
    ['skips a quarter of a pool', { pools }, ['10.1.0.135', '10.1.0.10'], '10.1.0.105', 'vms'],
    ['stays where it is in another pool', { pools }, ['10.1.0.10'], '10.1.0.100', 'vms'],
    ['stays at the lowest address with that strategy', { strategy: 'lowest' }, ['10.1.0.10'], '10.1.0.1'],
  ]) {
    it(`the search ${title}`, async (t) => {
      const { admin, allocate } = await start(t);
      await admin.networks.add({ name: 'web', cidr: '10.1.0.0/24', ...network });
      await admin.offer({ host: 'hv1', allocations: savedAt(...lost) });
      assert.equal((await allocate('new', { network: 'web', pool })).ip, next);
    });
  }

  it('the search skips a quarter of the free addresses of a nearly full network', async (t) => {
    const { admin, allocate } = await start(t);
    await admin.networks.add({ name: 'web', cidr: '10.1.0.0/24' });
    await admin.allocations.create({ network: 'web', vm_id: 'wide', count: 213 });
    await admin.offer({ host: 'hv1', allocations: savedAt('10.1.0.214') });
    assert.equal((await allocate('new', { network: 'web' })).ip, '10.1.0.225');
  });

  it('neither a list nor an offer that brings nothing back moves the search', async (t) => {
    const { admin, allocate, send } = await start(t);
    await admin.networks.add({ name: 'web', cidr: '10.1.0.0/24' });
    await send(savedAt('10.1.0.10'));
    await admin.offer({ host: 'hv1', allocations: savedAt('10.1.0.10') });
    assert.equal((await allocate('new', { network: 'web' })).ip, '10.1.0.1');
  });
});

describe('the answer to an offer', () => {
  it('a VM has ended only if all its offered addresses have, in whatever case its UUID is written', async (t) => {
    const { admin } = await start(t);
    const first = await admin.allocations.create({ network: 'lan', vm_id: UUID });
    const second = await admin.allocations.create({ network: 'lan', vm_id: UUID, nic: 'eth1' });
    const vm_id = UUID.toLowerCase();
    const allocations = [
      { ...first, vm_id: UUID },
      { ...second, vm_id },
    ];
    const ended = async () => (await admin.offer({ host: 'hv1', allocations })).ended;

    await admin.allocations.release(first.id);
    assert.deepEqual(await ended(), []);
    await admin.allocations.release(second.id);
    assert.deepEqual(
      await ended(),
      [first, second].map(({ allocated_at }) => ({ vm_id, allocated_at })),
    );
  });

  it('a response has not ended, and causes no warning, while its VM is on another host or keeps its former address', async (t) => {
    const { admin, allocate } = await start(t);
    const allocations = [await allocate('moved'), await allocate('replaced')];
    await allocate('moved', { host: 'hv2', take_over: true });
    await admin.vms.replaceAddresses('replaced', { ips: ['10.9.0.6'] });

    const { ended, messages } = await admin.offer({ host: 'hv1', allocations });
    assert.deepEqual([ended, messages], [[], []]);
  });

  it('each warning says how to remove a stale response, and none asks for a list', async (t) => {
    const { admin, allocate } = await start(t);
    await allocate('a{1}');
    const allocations = [
      { vm_id: 'a{1}', ip: '10.9.0.3' },
      { vm_id: UUID, ip: '10.9.0.2' },
      { vm_id: 'far', ip: '10.3.0.2', network: '10.3.0.0/24' },
    ];

    const { messages } = await admin.offer({ host: 'hv1', allocations });
    assert.deepEqual(
      messages.map(({ vm_id, owner, text }) => [vm_id, owner, /run vm-hook\.sh (.*)\. After/.exec(text)[1]]),
      [
        [UUID.toLowerCase(), 'a{1}', `destroy ${UUID} 10.9.0.2`],
        ['a{1}', undefined, "destroy 'a{1}' 10.9.0.3"],
        ['far', undefined, 'destroy far 10.3.0.2'],
      ],
    );
    for (const { text } of messages) assert.match(text, /, and repeat the (start of|offer) /);
  });

  it('the remedy says to wait if the advised release starts a cool-down', async (t) => {
    const { admin, allocate } = await start(t);
    await admin.networks.add({ name: 'web', cidr: '10.1.0.0/24', cooldown_seconds: 300 });
    await allocate('a', { network: 'web' });
    const allocations = [
      { vm_id: 'b', ip: '10.1.0.1' },
      { vm_id: 'a', ip: '10.1.0.2' },
    ];

    const { messages } = await admin.offer({ host: 'hv1', allocations });
    assert.deepEqual(
      messages.map(({ text }) => /run ippool release \S+ (.*? start of \w)/.exec(text)[1]),
      ['wait until the cool-down has ended, and repeat the start of b', 'and repeat the start of a'],
    );
  });

  it('a warning says what a start does before the address is back', async (t) => {
    const { admin, allocate } = await start(t);
    await admin.networks.add({ name: 'web', cidr: '10.1.0.0/24', cooldown_seconds: 300 });
    await admin.networks.add({ name: 'old', cidr: '10.2.0.0/24', gateway: '10.2.0.9' });
    await admin.ip.releaseByIp((await allocate('a', { network: 'web' })).ip, { network: 'web' });
    const allocations = [
      { vm_id: 'b', ip: '10.1.0.1' },
      { vm_id: 'b', ip: '10.2.0.9' },
    ];

    const { messages } = await admin.offer({ host: 'hv1', allocations });
    assert.equal(messages.length, 2);
    for (const { text } of messages) {
      assert.match(text, /Until that is resolved, a start of b fails, or changes its address/);
    }
  });

  it('a token that is limited to one network gets no warning about the responses from another', async (t) => {
    const { admin, allocate, clientWith } = await start(t);
    await admin.networks.add({ name: 'web', cidr: '10.1.0.0/24' });
    const { secret } = await admin.tokens.create({ name: 'web', role: 'allocator', networks: ['web'] });
    const { messages } = await clientWith(secret).offer({ host: 'hv1', allocations: [await allocate('a')] });
    assert.deepEqual(messages, []);
  });

  it("a host's token gets the warning about a lost network, whose advice lets the VM start under the network's name", async (t) => {
    const before = await start(t);
    await before.admin.networks.add({ name: 'v6', cidr: 'fd00:1::/64', gateway: 'fd00:1::1' });
    await before.allocate('first', { network: 'v6' });
    const saved = await before.allocate('a', { network: 'v6' });

    const { admin, url, clientWith, tokenOf, allocate } = await start(t);
    const host = clientWith(await tokenOf('hv1'));
    const [{ text }] = (await host.offer({ allocations: [saved] })).messages;
    assert.match(text, /, and repeat the offer .*Add --name to that command.* or with default if they name none/);

    const { secret } = await admin.tokens.create({ name: 'operator', role: 'admin' });
    const added = await runAdvice(text, 'network add', ['--name', 'v6'], { IPPOOL_SERVER: url, IPPOOL_TOKEN: secret });
    assert.equal(added.code, 0, added.stderr);
    assert.deepEqual((await host.offer({ allocations: [saved] })).messages, []);
    assert.equal((await allocate('a', { network: 'v6' })).ip, saved.ip);
  });
});

describe('a network that is not active', () => {
  for (const status of ['deprecated', 'planned', 'reserved', 'blocked']) {
    it(`a ${status} network takes the repairs of an offer and of a list, but no new VM`, async (t) => {
      const { admin, allocate, send, owners } = await start(t);
      await admin.networks.update('lan', { status });
      await admin.offer({ host: 'hv1', allocations: [{ vm_id: 'a', ip: '10.9.0.2' }] });
      await send([{ vm_id: 'b', ip: '10.9.0.3' }], { host: 'hv2' });

      assert.deepEqual(await owners(), ['a 10.9.0.2', 'b 10.9.0.3']);
      assert.equal((await allocate('a')).ip, '10.9.0.2');
      await assert.rejects(allocate('new'), { code: 'network_draining' });
    });
  }

  it('an outdated response does not take a renumbered VM back to its old network, even without a history', async (t) => {
    const { admin, allocate } = await start(t);
    await allocate('waiting');
    await admin.networks.add({ name: 'new', cidr: '10.8.0.0/24' });
    await admin.renumberings.start('lan', { to: 'new' });
    const { ip } = await allocate('moved');

    const allocations = [
      { vm_id: 'moved', ip: '10.9.0.5' },
      { vm_id: 'lost', ip: '10.9.0.6' },
    ];
    const answer = await admin.offer({ host: 'hv1', allocations });
    assert.deepEqual([codesOf(answer), answer.restored], [['10.9.0.5 network_draining'], [allocations[1]]]);
    assert.equal((await allocate('moved')).ip, ip);
  });
});

describe('what an offer finds in the pool', () => {
  it('a change of owner in the millisecond of the allocation ends the response', async (t) => {
    const { admin, owners } = await start(t);
    const saved = await admin.allocations.create({ network: 'lan', vm_id: 'a', host: 'hv1' });
    await admin.allocations.update(saved.id, { vm_id: 'b', force: true });

    const { ended } = await admin.offer({ host: 'hv1', allocations: [saved] });
    assert.deepEqual([ended.length, await owners()], [1, [`b ${saved.ip}`]]);
  });

  it("a lease that has just expired does not stand in the way of another VM's address", async (t) => {
    const { app, admin } = await start(t);
    const { ip } = await admin.allocations.create({ network: 'lan', vm_id: 'former', ttl: 60 });
    app.pass(60_000);

    const allocations = [{ vm_id: 'a', ip }];
    assert.deepEqual((await admin.offer({ host: 'hv1', allocations })).restored, allocations);
  });

  it('a VM that is linked to a libvirt domain is still recorded under its own ID', async (t) => {
    const { admin, hv1 } = await startLinking(t);
    await hv1.start();
    const { conflicts } = await admin.offer({ host: 'hv1', allocations: [{ vm_id: ROW.vm_id, ip: IP }] });
    assert.deepEqual(conflicts, []);
  });
});
