import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { stripVTControlCharacters } from 'node:util';
import { shortAge } from '../../src/cli/output/age.ts';
import { Client } from '../../src/client/client.ts';
import { DAY_MS, HOUR_MS } from '../../src/base/time-units.ts';
import { ippool, startService } from './in-process.ts';

const UUID = '7d3f9b1e-8f5c-4a58-9b6e-0d1c2b3a4f51';
const SIX = 'fd12:3456:789a:bcde:1234:5678:9abc';
const COMMANDS = ['list', 'vm list'];

async function setUp(t: TestContext) {
  const service = await startService({ memory: true, network: '10.50.0.0/20' });
  t.after(() => service.stop());
  const client = new Client({ server: service.url });
  await client.networks.add({ cidr: `${SIX}:0/112`, name: 'six' });
  const output = async (command: string, options: { columns?: number } = {}) => {
    const { code, stdout, stderr } = await ippool([...command.split(' '), '--server', service.url], options);
    assert.deepEqual([code, stderr], [0, ''], command);
    return stripVTControlCharacters(stdout);
  };
  /** Returns the cells of each line in a terminal, without the number of the age. */
  const table = async (command: string, columns = 80) => {
    const lines = (await output(command, { columns })).trimEnd().split('\n');
    if (!command.includes('wide')) assert.deepEqual(lines.filter(({ length }) => length > columns), []); // prettier-ignore
    return lines.map((line) => line.split(/ {2,}/).map((cell) => cell.replace(/^\d+[sm]$/, 'AGE')));
  };
  const allocate = (request: object) => client.allocations.create({ network: 'default', ...request });
  return { client, output, table, allocate };
}

describe('list and vm list in a terminal', () => {
  it('"ippool list" and "vm list" show the columns Name, Address, Host, State, and Age in both normal and wide terminals', async (t) => {
    const { table, allocate } = await setUp(t);
    await allocate({ vm_id: UUID, hostname: 'web1', host: 'hv1', mac: 'auto', description: 'The shop' });
    await allocate({ vm_id: 'vm-2' });
    for (const command of COMMANDS) {
      for (const columns of [80, 200]) {
        assert.deepEqual(await table(command, columns), [
          ['Name', 'Address', 'Host', 'State', 'Age'],
          ['web1', '10.50.0.2', 'hv1', 'allocated', 'AGE'],
          ['vm-2', '10.50.0.3', 'allocated', 'AGE'],
        ]);
      }
    }
  });

  it('in a terminal, list and vm list show more columns with -o wide, and always show the sort column', async (t) => {
    const { table, allocate } = await setUp(t);
    const description = 'A description that is much too long for a narrow terminal';
    const { id, mac } = await allocate({ vm_id: UUID, hostname: 'web1', mac: 'auto', ttl: 3600, description });
    const [, row = []] = await table('list -o wide');
    for (const value of ['web1', '10.50.0.2', id, UUID, mac, description]) assert.ok(row.includes(value!), value!);
    assert.deepEqual((await table('vm list -o wide'))[1], ['web1', '10.50.0.2', 'allocated', 'AGE', UUID]);
    assert.deepEqual((await table('list --sort expires_at'))[0], ['Name', 'Address', 'State', 'Age', 'Expires']);
  });

  it('in a terminal, "ippool list" and "vm list" truncate long names instead of dropping a column or truncating an address', async (t) => {
    const { client, table, allocate } = await setUp(t);
    const long = { hostname: 'n'.repeat(63), host: 'h'.repeat(63) };
    await client.networks.update('default', { unique_mac: true });
    await client.hosts.report('hv1', { bindings: [{ networks: ['default'] }] });
    await allocate({ vm_id: 'long', ...long });
    await allocate({ vm_id: 'long', ...long, network: 'six', ip: `${SIX}:def0` });
    await allocate({ network: 'six', ip: `${SIX}:1000`, count: 3, contiguous: true });
    const [head, ...rows] = await table('list');
    assert.deepEqual(head, ['Name', 'Address', 'Host', 'State', 'Age']);
    assert.deepEqual(
      rows.map((row) => row[1]),
      ['10.50.0.2', `${SIX}:1000-`, `${SIX}:1002`, `${SIX}:def0`],
    );
    const [, first = [], second] = await table('vm list');
    assert.match(first.join(' '), /^n{9,}… 10\.50\.0\.2 h{5,}… unknown host AGE$/);
    assert.deepEqual(second, ['', `${SIX}:def0`]);
  });

  it('if a row is too wide for the terminal, "ippool list" and "vm list" truncate the hypervisor\'s name and show the VM\'s UUID in full', async (t) => {
    const { table, allocate } = await setUp(t);
    await allocate({ vm_id: UUID, host: 'hypervisor-12.example.com' });
    for (const command of COMMANDS) {
      const [, [name, , host = ''] = []] = await table(command);
      assert.equal(name, UUID);
      assert.match(host, /^hypervisor-12.*…$/);
    }
  });

  it('in a terminal, list shows the description as the name of an allocation without a VM', async (t) => {
    const { table, allocate } = await setUp(t);
    await allocate({ description: 'Load balancer' });
    assert.deepEqual((await table('list'))[1], ['Load balancer', '10.50.0.2', 'allocated', 'AGE']);
  });

  it('in a terminal, "ippool list" and "vm list" show the state "VM not found" for a VM that was absent from a report of the running VMs', async (t) => {
    const { client, table, allocate } = await setUp(t);
    await allocate({ vm_id: 'gone' });
    await client.reconcile({ live: [], dry_run: true, force: true });
    for (const command of ['list --missing', ...COMMANDS]) {
      assert.deepEqual((await table(command))[1], ['gone', '10.50.0.2', 'VM not found', 'AGE']);
    }
  });

  it('"ippool list" and "vm list" show a long IPv6 address in full, even in a narrow terminal or after 1,000 rows of short addresses', async (t) => {
    const { client, output, table, allocate } = await setUp(t);
    const requests = Array.from({ length: 1001 }, (_, at) => ({ network: 'default', vm_id: `${UUID}-${at}` }));
    await client.allocations.bulk({ requests });
    await allocate({ vm_id: 'last', host: 'hv1', network: 'six', ip: `${SIX}:def0` });
    for (const command of COMMANDS) {
      assert.deepEqual((await table(command)).slice(-2), [
        ['Name', 'Address', 'Host', 'State', 'Age'],
        ['last', `${SIX}:def0`, 'hv1', 'allocated', 'AGE'],
      ]);
      assert.equal(await output(`${command} -n six`, { columns: 30 }), `Address\n${SIX}:def0\n`);
    }
  });

  it('in a terminal, "ippool list" and "vm list" add a VRF column if an address exists in two VRFs, and show each allocation\'s state', async (t) => {
    const { client, table, allocate } = await setUp(t);
    const { id: network } = await client.networks.add({ cidr: '10.50.0.0/24', vrf: 'lab' });
    await allocate({ vm_id: 'a', ip: '10.50.0.7' });
    await allocate({ vm_id: 'b', ip: '10.50.0.7', network });
    for (const command of COMMANDS) {
      assert.deepEqual((await table(command))[2], ['b', '10.50.0.7', 'lab', 'allocated', 'AGE']);
    }
    await client.vms.delete('a');
    assert.deepEqual((await table('list --status released'))[1], ['a', '10.50.0.7', 'released', 'AGE']);
    const nics = [{ name: 'eth0', networks: ['six'] }];
    await client.vms.set('c', { host: 'hv1', nics });
    await client.vms.set('c', { host: 'hv2', migrating: true, nics });
    for (const command of COMMANDS) assert.equal((await table(`${command} -n six`))[1]?.[3], 'migrating');
  });

  it('in a pipe, list and vm list keep the full set of columns that scripts rely on, and vm list can be sorted by name', async (t) => {
    const { output, allocate } = await setUp(t);
    const { id, allocated_at } = await allocate({ vm_id: 'b', hostname: 'mail', host: 'hv1' });
    assert.equal(
      await output('list'),
      `IP         ${'ID'.padEnd(id.length)}  VM  Hostname  Network       VRF  Status     MAC  Allocated          Expires  Tags  Description\n` +
        `10.50.0.2  ${id}  b   mail      10.50.0.0/20  -    allocated  -    ${allocated_at.slice(0, 16)}Z  -        -     -\n`,
    );
    for (const command of ['vm list', 'vm list -o wide']) {
      assert.equal(await output(command), 'VM  Hostname  Host  Addresses\nb   mail      hv1   10.50.0.2\n');
    }
    assert.deepEqual(JSON.parse(await output('vm list --json')), [JSON.parse(await output('vm show b --json'))]);
    await allocate({ vm_id: 'c' });
    assert.equal(await output('vm list --sort name -o name'), 'c\nb\n');
  });
});

describe('the age in a list', () => {
  it('the age column of a list is abbreviated to at most four characters, such as 119m or 729d', () => {
    const ages = [0, 59_999, 2 * HOUR_MS - 1, 2 * HOUR_MS, 2 * DAY_MS, 729 * DAY_MS, 730 * DAY_MS];
    assert.deepEqual(ages.map(shortAge), ['0s', '59s', '119m', '2h', '2d', '729d', '2y']);
  });

  it("a VM's age in a list counts from its oldest address", async (t) => {
    const { client, allocate } = await setUp(t);
    const { allocated_at } = await allocate({ vm_id: 'a', network: 'six' });
    await allocate({ vm_id: 'a' });
    assert.equal((await client.vms.page({}, {})).rows[0]?.allocated_at, allocated_at);
  });
});
