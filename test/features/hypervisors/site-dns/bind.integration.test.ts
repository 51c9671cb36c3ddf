// The real program updates a real BIND.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { unwrappedText } from '../../../support/page.ts';
import { quoted } from '../../../support/programs/machine.ts';
import { eventually } from '../../../support/until.ts';
import { marked, missingSite, OPEN, Site } from './site.ts';

const FORWARD = 'vm.test';
const REVERSE = '10.in-addr.arpa';
const REVERSE6 = '8.8.d.f.ip6.arpa';
const DOMAIN = { domain: FORWARD };

describe('updates of BIND', { skip: missingSite() }, () => {
  it("the commands in the site DNS guide make ippool publish a VM's records to BIND", async (t) => {
    const site = await Site.make(t);
    const { host } = site;
    await host.run(`mkdir /run/upper /run/work
      mount -t overlay overlay -o lowerdir=/etc,upperdir=/run/upper,workdir=/run/work /etc; mkdir -p /etc/bind`);
    const blocks = unwrappedText('docs/guides/site-dns.md')
      .replace(/^## PowerDNS\n[^]*?^## /m, '')
      .matchAll(/^```(shell|text)\n([^]*?)\n```$/gm);
    for (const [, kind, block = ''] of blocks) {
      if (kind === 'text') {
        await site.configure(block);
        await site.startBind();
        continue;
      }
      for (const [, command = '', output] of block.matchAll(/^(.+)(?:\n# > (.+))?$/gm)) {
        if (command.startsWith('ippool serve')) await host.serve(command);
        else if (output === undefined) await host.run(command);
        else await host.machine.until(`${command} | tee /dev/stderr | grep -F ${quoted(output)}`);
      }
    }
    assert.equal(await host.run('dig +short @127.0.0.1 web1.vm.test TXT'), '"ippool-owner=site1" "10.88.0.2"\n');
  });

  it('ippool keeps the A, AAAA, and PTR records in BIND up to date as allocations and networks change', async (t) => {
    const zones = [FORWARD, 'other.test', REVERSE, REVERSE6];
    const site = await Site.running(t, Object.fromEntries(zones.map((zone) => [zone, OPEN])), 'hmac-sha512');
    await site.serve(zones.join());
    await site.call('PATCH /networks/default', DOMAIN);
    await site.call('POST /networks', { cidr: 'fd88::/64', name: 'six', gateway: 'fd88::1', ...DOMAIN });
    await site.call('POST /networks', { cidr: '10.88.0.0/24', name: 'red', vrf: 'red', ...DOMAIN });
    await site.allocate('hidden', 'hidden', { network: 'red' });
    const { id } = await site.allocate('a', 'Web');
    await site.allocate('a', 'web.vm.test.', { network: 'six', ip: 'fd88::2' });
    const texts = ['a b', '*', '"; update delete web', 'é', '_x', 'a..b', 'x'.repeat(64), 'a\\.b'];
    for (const [index, text] of texts.entries()) {
      await site.allocate(`text-${index}`, text, { ip: `10.88.0.${100 + index}` });
    }
    const six = marked('web', 'AAAA', 'fd88::2');
    await site.expect(FORWARD, marked('web', 'A', '10.88.0.2'), six);
    await site.expect(REVERSE, marked('2.0.88', 'PTR', 'web.vm.test'));
    await site.expect(REVERSE6, marked(`2${'.0'.repeat(27)}`, 'PTR', 'web.vm.test'));

    await site.call(`PATCH /allocations/${id}`, { hostname: 'www' });
    await site.expect(FORWARD, marked('www', 'A', '10.88.0.2'), six);
    await site.expect(REVERSE, marked('2.0.88', 'PTR', 'www.vm.test'));
    await site.call('DELETE /vms/a');
    await site.expect(REVERSE6);

    const floating = { ip: '10.88.0.9', nic: 'vip', floating: true };
    await site.allocate('lb-1', 'lb1', floating);
    await site.expect(FORWARD, marked('lb1', 'A', '10.88.0.9'));
    await site.allocate('lb-2', 'lb2', floating);
    await site.expect(FORWARD, marked('lb2', 'A', '10.88.0.9'));

    await site.call('PATCH /networks/default', { domain: 'other.test' });
    await site.expect(FORWARD);
    await site.expect('other.test', marked('lb2', 'A', '10.88.0.9'));
    await site.expect(REVERSE, marked('9.0.88', 'PTR', 'lb2.other.test'));

    for (const [name, cidr] of Object.entries({ old: '10.1.0.0/24', new: '10.2.0.0/24' })) {
      await site.call('POST /networks', { name, cidr, gateway: 'first', ...DOMAIN });
    }
    for (const name of ['db', 'slow']) await site.allocate(name, name, { network: 'old' });
    await site.call('POST /networks/old/renumbering', { to: 'new' });
    await eventually(async () =>
      assert.match(JSON.stringify(await site.call('GET /networks/old/renumbering/addresses')), /10\.2\.0\.3/),
    );
    await site.allocate('later', 'later', { network: 'new' });
    const others = [...marked('slow', 'A', '10.1.0.3'), ...marked('later', 'A', '10.2.0.4')];
    await site.expect(FORWARD, marked('db', 'A', '10.1.0.2'), others);
    await site.call('POST /networks/old/renumbering/confirm', { vm_ids: ['db'] });
    await site.expect(FORWARD, marked('db', 'A', '10.2.0.2'), others);

    const exported = await site.call<object>('GET /export?network=default');
    await site.call('PATCH /networks/default', { drain: true });
    await site.call('DELETE /networks/default?force=true');
    await site.expect('other.test');
    await site.call('POST /import', exported);
    await site.expect('other.test', marked('lb2', 'A', '10.88.0.9'));
    assert.doesNotMatch(site.read('8080.log'), /"level":"?(?:40|warn).*DNS/);
  });

  it('ippool publishes a VM whose host name equals the DNS domain at the apex of the BIND zone, and removes the record with the VM', async (t) => {
    const site = await Site.running(t, { [FORWARD]: OPEN });
    await site.serve(FORWARD);
    await site.call('PATCH /networks/default', DOMAIN);
    await site.allocate('a', FORWARD);
    await site.host.machine.until(`dig +short @127.0.0.1 ${FORWARD} | grep -x 10.88.0.2`);
    await site.expect(FORWARD, marked(FORWARD, 'A', '10.88.0.2'));
    await site.call('DELETE /vms/a');
    await site.host.machine.until(`test -z "$(dig +short @127.0.0.1 ${FORWARD} A ${FORWARD} TXT)"`);
  });

  it("ippool publishes a VM's aliases to BIND inside the network's DNS domain, but a custom PTR name may point outside that domain", async (t) => {
    const site = await Site.running(t, { [FORWARD]: OPEN, [REVERSE]: OPEN, 'other.test': OPEN });
    const zones = `${FORWARD},${REVERSE},other.test`;
    await site.serve(zones);
    const { id } = await site.allocate('a', 'mx', {
      aliases: ['WWW', 'mx', 'mail.other.test'],
      ptr: 'Mail.other.test',
    });
    await site.expect(REVERSE, marked('2.0.88', 'PTR', 'mail.other.test'));

    // A network without a domain keeps its PTR records across a restart.
    await site.kill('8080.pid');
    await site.serve(zones);
    await site.allocate('b', 'www', { ip: '10.88.0.3', ptr: 'b.other.test' });
    await site.expect(REVERSE, marked('2.0.88', 'PTR', 'mail.other.test'), marked('3.0.88', 'PTR', 'b.other.test'));

    await site.call('PATCH /networks/default', DOMAIN);
    const undisputed = ['mx', 'mail.other.test'].flatMap((name) => marked(name, 'A', '10.88.0.2'));
    await site.expect(FORWARD, undisputed, marked('www', 'A', '10.88.0.3'));
    await site.expect('other.test');
    await site.call('DELETE /vms/b');
    await site.expect(FORWARD, undisputed, marked('www', 'A', '10.88.0.2'));
    await site.call(`PATCH /allocations/${id}`, { ptr: null });
    await site.expect(REVERSE, marked('2.0.88', 'PTR', 'mx.vm.test'));
    await site.call('DELETE /vms/a');
    for (const zone of [FORWARD, REVERSE]) await site.expect(zone);
  });

  it('an allocation with a PTR name gets a warning only if none of the --dns-zones covers its address', async (t) => {
    const site = await Site.running(t, { [REVERSE]: OPEN });
    await site.serve(REVERSE);
    await site.call('POST /networks', { name: 'far', cidr: '192.0.2.0/24' });
    const allocateIn = (network: string) =>
      site.host.run(
        `curl -isS --fail --json '{"network":"${network}","ptr":"mx.other.test"}' 127.0.0.1:8080/api/v1/allocations`,
      );
    await eventually(async () => assert.match(await allocateIn('far'), /^Warning.*--dns-zones/im));
    assert.doesNotMatch(await allocateIn('default'), /^Warning/im);
  });

  it('DNS updates catch up after an outage of BIND, and after a crash of ippool', async (t) => {
    const site = await Site.running(t, { [FORWARD]: OPEN });
    await site.serve(FORWARD);
    await site.call('PATCH /networks/default', DOMAIN);
    for (const name of ['a', 'b']) await site.allocate(name, name);
    await site.expect(FORWARD, marked('a', 'A', '10.88.0.2'), marked('b', 'A', '10.88.0.3'));

    // A server that accepts connections and never responds.
    await site.host.run('kill -STOP $(cat /run/named.pid)');
    await site.call('DELETE /vms/a');
    await site.allocate('c', 'c');
    await site.host.machine.until(
      `curl -s 127.0.0.1:8080/metrics | grep '^ippool_dns_lag_seconds{zone="vm.test"} [1-9]'`,
    );
    await site.stopBind();
    await site.host.machine.until('grep ECONNREFUSED 8080.log');
    const { code, stdout } = await site.host.machine.run('ippool doctor --data data-8080');
    assert.equal(code, 1);
    assert.match(stdout, /vm\.test is [1-9]\d* s behind: Cannot reach the DNS server 127\.0\.0\.1:53/);
    await site.startBind();
    await site.expect(FORWARD, marked('b', 'A', '10.88.0.3'), marked('c', 'A', '10.88.0.4'));
    await site.host.machine.until(
      `curl -s 127.0.0.1:8080/metrics | grep -x 'ippool_dns_lag_seconds{zone="vm.test"} 0'`,
    );

    await site.stopBind();
    await site.call('DELETE /vms/b');
    await site.kill('8080.pid');
    await site.startBind();
    await site.serve(FORWARD);
    await site.expect(FORWARD, marked('c', 'A', '10.88.0.4'));
  });

  it("ippool deletes its records from BIND when a network's DNS domain is cleared, but not when it starts with an empty data folder", async (t) => {
    const site = await Site.running(t, { [FORWARD]: OPEN });
    await site.serve(FORWARD);
    await site.call('PATCH /networks/default', DOMAIN);
    await site.allocate('a', 'a');
    await site.expect(FORWARD, marked('a', 'A', '10.88.0.2'));
    await site.serve(FORWARD, {}, 8081);
    await site.host.machine.until("grep 'so they are kept' 8081.log");
    assert.deepEqual(await site.records(FORWARD), marked('a', 'A', '10.88.0.2'));
    await site.host.run('ippool network update default --domain none');
    await site.expect(FORWARD);
    await site.host.run('! curl -s 127.0.0.1:8080/api/v1/networks/default | grep \'"domain":"\'');
  });

  it('DNS updates leave the records of administrators and of other installations alone', async (t) => {
    const site = await Site.running(t, { [FORWARD]: OPEN, [REVERSE]: OPEN });
    const foreign = ['alias CNAME mail.vm.test.', 'mail A 192.0.2.1', 'same A 10.88.0.4', 'sub NS ns.site.test.'];
    const add = (...records: string[]) => {
      foreign.push(...records);
      return site.nsupdate(FORWARD, ...records.map((record) => `add ${record.replace(' ', '.vm.test 900 ')}`));
    };
    await add(...foreign.splice(0));
    await site.nsupdate(REVERSE, 'add 2.0.88.10.in-addr.arpa 900 PTR printer.site.test.');
    await site.serve(`${FORWARD},${REVERSE}`);
    await site.serve(FORWARD, { 'dns-owner': 'site10' }, 8081);
    for (const port of [8080, 8081]) await site.call('PATCH /networks/default', DOMAIN, port);
    await site.allocate('theirs', 'theirs', {}, 8081);
    foreign.push(...marked('theirs', 'A', '10.88.0.2', 'site10'));
    await site.expect(FORWARD, foreign);

    // ippool has transferred the zone, so only the prerequisites protect this record.
    await add('late A 192.0.2.2');
    const names = ['web', 'mail', 'same', 'alias', 'ns.sub', 'late', 'theirs'];
    await site.call('POST /allocations/bulk', {
      requests: names.map((name, index) => ({
        network: 'default',
        vm_id: name,
        hostname: name,
        ip: `10.88.0.${index + 2}`,
      })),
    });
    await site.expect(FORWARD, foreign, marked('web', 'A', '10.88.0.2'));
    await eventually(async () => {
      const causes = (await site.status()).zones.flatMap(({ problems }) => problems.map((text) => text.split('. ')[0]));
      assert.deepEqual(causes.sort(), [
        '2.0.88.10.in-addr.arpa has a record that ippool did not create (PTR)',
        'alias.vm.test has a record that ippool did not create (CNAME)',
        'late.vm.test has a record that ippool did not create (A)',
        'mail.vm.test has a record that ippool did not create (A)',
        'ns.sub.vm.test is below sub.vm.test, which is delegated or redirected',
        'theirs.vm.test belongs to the ippool with --dns-owner "site10"',
      ]);
    });
    assert.match(
      await site.host.run('curl -s 127.0.0.1:8080/metrics'),
      /^ippool_dns_failed_names\{zone="vm.test"\} 5$/m,
    );
    const { stdout } = await site.host.machine.run('ippool doctor --data data-8080');
    assert.match(stdout, /mail\.vm\.test has a record[^]*give the VM another host name/);

    await add('web TXT "caf\\195\\169" ""', 'web MX 10 mail.vm.test.');
    await site.allocate('twin', 'web', { ip: '10.88.0.20' });
    await site.expect(FORWARD, foreign, marked('web', 'A', '10.88.0.2'), marked('web', 'A', '10.88.0.20'));
    assert.match(await site.host.run('dig +noall +answer @127.0.0.1 web.vm.test TXT'), /\s900\s.*caf/);
    await add('web A 192.0.2.3');
    await site.nsupdate(FORWARD, 'delete late.vm.test A', 'delete web.vm.test TXT "ippool-owner=site1" "10.88.0.20"');
    foreign.splice(foreign.indexOf('late A 192.0.2.2'), 1, 'web A 10.88.0.20');
    for (const name of [...names, 'twin']) if (name !== 'late') await site.call(`DELETE /vms/${name}`);
    await site.expect(FORWARD, foreign, marked('late', 'A', '10.88.0.7'));
    await site.expect(REVERSE, '2.0.88 PTR printer.site.test.', marked('7.0.88', 'PTR', 'late.vm.test'));
    await eventually(async () =>
      assert.deepEqual(
        (await site.status()).zones.map((zone) => zone.failed_names),
        [0, 0],
      ),
    );
  });

  it('when BIND refuses an update, ippool reports the cause, and still updates the other names', async (t) => {
    const zones = {
      [FORWARD]: OPEN.replace('grant', 'deny ippool name denied.vm.test. ANY; grant'),
      'static.test': 'allow-transfer { key ippool; };',
      'private.test': 'allow-update { key ippool; }; allow-transfer { none; };',
    };
    const site = await Site.running(t, zones);
    await site.serve([...Object.keys(zones), 'missing.test'].join(), { 'log-level': 'trace' });
    await site.call('PATCH /networks/default', DOMAIN);
    const requests = ['a', 'denied', 'c'].map((name) => ({ network: 'default', vm_id: name, hostname: name }));
    await site.call('POST /allocations/bulk', { requests });
    await site.expect(FORWARD, marked('a', 'A', '10.88.0.2'), marked('c', 'A', '10.88.0.4'));
    await eventually(async () => {
      const [forward, ...others] = (await site.status()).zones;
      assert.match(String(forward?.problems), /^The DNS server refuses to update denied\.vm\.test \(REFUSED\)/);
      assert.match(String(others[0]?.error), /refuses updates of static\.test \(REFUSED\).*update-policy/);
      assert.match(String(others[1]?.error), /refuses a transfer of private\.test \(REFUSED\).*allow-transfer/);
      assert.match(String(others[2]?.error), /missing\.test \(NOTAUTH\).*--dns-zones/);
    });

    for (const [port, name, cause] of [
      [8081, 'ippool', 'BADSIG'],
      [8082, 'stranger', 'BADKEY'],
    ] as const) {
      await site.host.run(`tsig-keygen ${name} > ${port}.key`);
      await site.serve(FORWARD, { 'dns-key-file': `${port}.key` }, port);
      await site.host.machine.until(`grep 'key ${name}.*(${cause}).*same key file' ${port}.log`);
    }
    assert.equal(
      await site.host.run(`cat 808*.log | grep -cF "$(grep -h secret *.key | cut -d '"' -f 2)" || true`),
      '0\n',
    );
  });

  it('after a restart, ippool reads a large zone from BIND, and sends no update if the records are already correct', async (t) => {
    const site = await Site.running(t, { [FORWARD]: OPEN });
    await site.serve(FORWARD, { network: '10.88.0.0/20' });
    await site.call('PATCH /networks/default', DOMAIN);
    const requests = Array.from({ length: 1000 }, (_, index) => ({
      network: 'default',
      vm_id: `vm-${index}`,
      hostname: index < 120 ? 'clone' : `vm-${index}`,
    }));
    await site.call('POST /allocations/bulk', { requests });
    await eventually(async () => assert.equal((await site.records(FORWARD)).length, 2 * (880 + 50)));
    const serial = () => site.host.run('dig +short @127.0.0.1 vm.test SOA');
    const before = await serial();
    await site.kill('8080.pid');
    await site.serve(FORWARD, { network: '10.88.0.0/20' });
    await eventually(async () => {
      const [{ problems, problem_details, ...zone } = assert.fail()] = (await site.status()).zones;
      assert.deepEqual(zone, { zone: FORWARD, names: 881, lag_seconds: 0, error: null, failed_names: 1 });
      assert.deepEqual(problem_details, [{ name: 'clone.vm.test' }]);
      assert.match(String(problems), /^clone\.vm\.test has more than 50 addresses/);
    });
    assert.equal(await serial(), before);
    assert.match(site.read('named.log'), /AXFR ended: (?!1 )\d+ messages/);
  });

  it('DNS updates come from one node of a cluster, and from the next when that node fails', async (t) => {
    const site = await Site.running(t, { [FORWARD]: OPEN });
    await site.host.machine.start('etcd --data-dir etcd-data', 'etcd.log');
    await site.host.machine.until('curl --silent --fail http://127.0.0.1:2379/health');
    const serve = (port: number) => site.serve(FORWARD, { etcd: 'http://127.0.0.1:2379', 'node-id': `n${port}` }, port);
    await serve(8080);
    await eventually(async () => assert.ok((await site.status()).active));
    await serve(8081);
    await site.call('PATCH /networks/default', DOMAIN, 8081);
    await site.allocate('a', 'a', { ip: '10.88.0.2' }, 8081);
    await site.expect(FORWARD, marked('a', 'A', '10.88.0.2'));
    assert.deepEqual(await site.status(8081), { server: '127.0.0.1:53', active: false, zones: [] });

    await site.kill('8080.pid');
    await site.call('DELETE /vms/a', undefined, 8081);
    await site.allocate('b', 'b', { ip: '10.88.0.3' }, 8081);
    await site.expect(FORWARD, marked('b', 'A', '10.88.0.3'));
  });
});
