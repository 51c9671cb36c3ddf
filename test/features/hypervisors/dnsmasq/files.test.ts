import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import type { DnsmasqEntry, DnsmasqSubnet } from '../../../../src/features/hypervisors/dnsmasq/entry.ts';
import { Files } from '../../../../src/features/hypervisors/dnsmasq/files.ts';
import { configText } from '../../../../src/features/hypervisors/dnsmasq/format.ts';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { NO_DNSMASQ } from './surroundings.ts';

const subnetOf = (cidr: string, realm: string): DnsmasqSubnet => ({
  cidr: parseCidr(cidr) ?? assert.fail(cidr),
  realm,
});
const A = subnetOf('10.1.0.0/24', 'a');
const B = subnetOf('10.2.0.0/24', 'b');
const WEB_OF_A: DnsmasqEntry = { ip: '10.1.0.2', subnet: A, name: 'web' };
const WEB_OF_B: DnsmasqEntry = { ip: '10.2.0.2', subnet: B, name: 'web' };

function setUp(t: TestContext) {
  const dir = mkdtempSync(join(tmpdir(), 'ippool-files-'));
  t.after(() => rmSync(dir, { recursive: true }));
  const open = (entries: readonly DnsmasqEntry[], catchUp = NO_DNSMASQ.catchUp) => {
    const files = new Files(dir, {}, { ...NO_DNSMASQ, catchUp });
    files.replace([A, B], entries);
    return files;
  };
  /** Writes the files, and returns the text of all names. */
  const write = async (files: Files, onChange = () => undefined) => {
    await files.write(onChange, () => []);
    const names = readdirSync(join(dir, 'hosts'));
    return names.map((name) => readFileSync(join(dir, 'hosts', name), 'utf8')).join('');
  };
  return { dir, open, write };
}

describe('the options of a NIC', () => {
  const entry: DnsmasqEntry = { ip: '10.1.0.2', subnet: { ...A, gateway: '10.1.0.1' }, mac: '52:54:00:00:00:01' };

  it("after an upgrade, ippool leaves dnsmasq's configuration file unchanged until a NIC needs its own DHCP options", async (t) => {
    const { dir, open, write } = setUp(t);
    await write(open([entry]));
    const path = join(dir, 'ippool.conf');
    const current = readFileSync(path, 'utf8').replace(/^servers-file=.*\n/m, '');
    const earlier = configText(dir, [A, B]);
    assert.notEqual(current, earlier);
    writeFileSync(path, earlier);
    const files = open([entry]);
    await write(files);
    assert.equal(readFileSync(path, 'utf8'), earlier);
    files.set(entry.ip, { ...entry, defaultRoute: 'withheld' });
    await write(files);
    assert.equal(readFileSync(path, 'utf8'), current);
    await write(open([]));
    assert.equal(readFileSync(path, 'utf8'), current);
    assert.deepEqual(readdirSync(join(dir, 'options')), ['ippool-10.1.0.0_24', 'ippool-10.2.0.0_24']);
  });

  it("changing a NIC's DHCP options or lease time releases no lease", async (t) => {
    const { open, write } = setUp(t);
    const files = open([entry]);
    await write(files);
    files.set(entry.ip, { ...entry, subnet: { ...entry.subnet, dhcp_lease_seconds: 600 }, defaultRoute: 'withheld' });
    const changes: object[] = [];
    await files.write(
      (change) => changes.push(change),
      () => [],
    );
    assert.deepEqual(changes, [{ needsReload: true }]);
  });
});

describe('several changed files of names', () => {
  const subnet = subnetOf('10.1.0.0/16', 'a');
  /** These entries need no files, but count as names. */
  const crowd = Array.from({ length: 20_000 }, (_, index): DnsmasqEntry => {
    return { ip: `10.1.${100 + (index >> 8)}.${index & 255}`, subnet };
  });
  const MAC = '52:54:00:00:00:05';
  const cases = [
    [
      'waits for dnsmasq between files if there are many DNS names',
      { others: crowd, count: 4, answers: true },
      [1, 2, 3],
    ],
    ['waits only once for a dnsmasq that does not answer', { others: crowd, count: 4, answers: false }, [1]],
    [
      'does not wait for dnsmasq if one of the files is for a local VM',
      { others: crowd, count: 4, answers: true, mac: MAC },
      [],
    ],
    ['does not wait for dnsmasq if a reload follows', { others: crowd, count: 90, answers: true }, []],
    ['does not wait for dnsmasq if there are few DNS names', { others: [], count: 90, answers: true }, []],
  ] as const;
  for (const [title, { others, count, answers, ...first }, expected] of cases) {
    it(`when writing several hosts files, ippool ${title}`, async (t) => {
      const { dir, open, write } = setUp(t);
      const countFiles = () => readdirSync(join(dir, 'hosts')).length;
      const filesAtEachWait: number[] = [];
      const files = open(others, () => {
        filesAtEachWait.push(countFiles());
        return Promise.resolve(answers);
      });
      await write(files);
      for (let n = 0; n < count; n++) {
        files.set(`10.1.${n}.2`, { ip: `10.1.${n}.2`, subnet, name: `vm${n}`, ...(n === 0 && first) });
      }
      await write(files);
      assert.deepEqual([filesAtEachWait, countFiles()], [expected, count]);
    });
  }
});

describe('a name that two tenants ask for', () => {
  it('if VMs of two tenants request the same DNS name, a restart of ippool does not change which VM has the name', async (t) => {
    const { open, write } = setUp(t);
    await write(open([WEB_OF_B]));
    assert.equal(await write(open([WEB_OF_A, WEB_OF_B])), '10.2.0.2 web\n');
    assert.equal(await write(open([WEB_OF_B, WEB_OF_A])), '10.2.0.2 web\n');
  });

  it('if VMs of two tenants request the same DNS name, the second VM gets the name once the current holder is removed', async (t) => {
    const { open, write } = setUp(t);
    const files = open([WEB_OF_A, WEB_OF_B]);
    assert.equal(await write(files), '10.1.0.2 web\n');
    files.replace([A, B], [WEB_OF_B]);
    assert.equal(await write(files), '10.2.0.2 web\n');
  });

  it("a VM that is renamed while dnsmasq's files are being written cannot take the DNS name of another tenant's address", async (t) => {
    const { open, write } = setUp(t);
    const files = open([WEB_OF_A, { ...WEB_OF_B, name: 'db' }]);
    const before = await write(files);
    files.set('10.2.0.3', { ip: '10.2.0.3', subnet: B, mac: '52:54:00:00:00:01' });
    assert.equal(await write(files, () => void files.set(WEB_OF_B.ip, WEB_OF_B)), before);
    assert.equal(await write(files), '10.1.0.2 web\n');
  });
});

describe('an alias', () => {
  const ALIAS_OF_A: DnsmasqEntry = { ip: '10.1.0.99', subnet: A, name: 'db', aliases: ['web'] };

  it("dnsmasq's hosts file lists a VM's DNS alias once, after the host name, and omits invalid aliases", async (t) => {
    const { open, write } = setUp(t);
    const aliases = ['WWW', 'www.', 'web', 'deb.debian.org', 'localhost', 'a\n10.0.0.9 b'];
    assert.equal(await write(open([{ ...WEB_OF_A, aliases }])), '10.1.0.2 web www\n');
  });

  it("if one VM's DNS alias is another VM's host name in the same tenant, dnsmasq's files omit the alias until that host name is removed", async (t) => {
    const { open, write } = setUp(t);
    const files = open([ALIAS_OF_A]);
    assert.equal(await write(files), '10.1.0.99 db web\n');
    files.set(WEB_OF_A.ip, WEB_OF_A);
    assert.equal(await write(files), '10.1.0.2 web\n10.1.0.99 db\n');
    files.set(WEB_OF_A.ip, undefined);
    assert.equal(await write(files), '10.1.0.99 db web\n');
  });

  it("a VM keeps its published DNS alias when another tenant's VM later requests the same name as its host name", async (t) => {
    const { open, write } = setUp(t);
    assert.equal(await write(open([ALIAS_OF_A, WEB_OF_B])), '10.1.0.99 db\n10.2.0.2 web\n');
    await write(open([ALIAS_OF_A]));
    assert.equal(await write(open([WEB_OF_B, ALIAS_OF_A])), '10.1.0.99 db web\n');
  });
});

describe('a repair', () => {
  const entry: DnsmasqEntry = { ...WEB_OF_A, mac: '52:54:00:00:00:01' };

  for (const name of [
    'ippool.conf',
    'dhcp/ippool-10.1.0.2',
    'hosts/ippool-10.1.0.0_28',
    'options/ippool-10.1.0.0_24',
  ]) {
    it(`ippool restores the dnsmasq file ${name} after someone has edited or deleted it`, async (t) => {
      const { dir, open, write } = setUp(t);
      const files = open([entry]);
      await write(files);
      const path = join(dir, name);
      const text = readFileSync(path, 'utf8');
      for (const damage of [() => writeFileSync(path, `#\n${text}`), () => rmSync(path)]) {
        damage();
        files.distrust();
        await write(files);
        assert.equal(readFileSync(path, 'utf8'), text);
      }
    });
  }

  it("checking dnsmasq's files for damage does not regenerate each VM's lines if the files are intact", async (t) => {
    const { open, write } = setUp(t);
    const get = t.mock.fn(() => entry.mac);
    const files = open([Object.defineProperty({ ...entry }, 'mac', { get })]);
    await write(files);
    get.mock.resetCalls();
    files.distrust();
    await write(files);
    assert.equal(get.mock.callCount(), 0);
  });
});
