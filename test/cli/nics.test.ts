import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { Client, type Vm } from '../../src/client/client.ts';
import { adviceIn } from './remedies/advice.ts';
import { served } from './served.ts';

const service = served('10.50.0.0/24');
const output = (line: string) => service.output(...line.split(' '));
const stderrOf = async (line: string) => (await service.run(...line.split(' '))).stderr;

/** Sends the request of vm-hook.sh, and returns the address. */
async function startByHook(vm_id: string, network = 'default'): Promise<string> {
  const { ip } = await new Client({ server: service.server.url }).ip.allocate({ vm_id, hostname: vm_id }, { network });
  return ip;
}

/** Each NIC as its name and its addresses. */
async function nicsOf(vm: string): Promise<string[][]> {
  const { nics } = await service.json<Vm>('vm', 'show', vm);
  return nics.map(({ name, addresses }) => [name, ...addresses.map(({ ip }) => ip)]);
}

/** The address and the gateway of the guest's first NIC. */
async function firstOf(vm: string): Promise<string[]> {
  const env = await output(`vm config ${vm} --format env`);
  return [...env.matchAll(/^VM_NIC0_(?:IP|GATEWAY)='(.*)'/gm)].map(([, value]) => value);
}

describe("a VM's NICs", () => {
  before(async () => {
    await output('network add 10.40.0.0/24 --name lower --gateway first');
    await output('network add fd00:5::/64 --name six --gateway first --unique-mac --domain vm.test');
    await output('network add 10.50.0.0/24 --name blue --vrf blue --gateway first');
  });

  it('the first address and the gateway stay when a NIC gets lower addresses', async () => {
    await output('vm set web --network default,six --ip 10.50.0.173,fd00:5::173 --mac auto');
    await output('allocate --vm web --nic eth0#10 --ip 10.50.0.101 --network default');
    await output('allocate --vm web --nic eth0#2 --ip 10.50.0.102 --network default');
    await output('allocate --vm web --nic eth0 --ip 10.40.0.103 --network lower');
    await output('allocate --vm web --nic eth0#1 --ip fd00:5::104 --network six');

    assert.deepEqual(await nicsOf('web'), [
      ['eth0', '10.50.0.173', '10.40.0.103', '10.50.0.102', '10.50.0.101', 'fd00:5::173', 'fd00:5::104'],
    ]);
    assert.deepEqual(await firstOf('web'), ['10.50.0.173', '10.50.0.1']);
  });

  it("a hook's address stays first when allocate adds one in a lower network", async () => {
    const ip = await startByHook('older');
    await output('allocate older --network lower');
    assert.deepEqual(await firstOf('older'), [ip, '10.50.0.1']);
  });

  it("a hook's NIC stays first when a declaration adds eth1", async () => {
    const ip = await startByHook('hooked');
    await output('vm set hooked --nic eth1,network=lower,ip=10.40.0.110');

    assert.deepEqual(await firstOf('hooked'), [ip, '10.50.0.1']);
    assert.match(await output('vm config hooked --format proxmox'), /^ipconfig0: ip=10\.50.*\nipconfig1: ip=10\.40/);
  });

  it('an IPv6 address that allocate adds to a NIC gets its MAC and host name from the advised command', async () => {
    await output('vm set dual --network default --ip 10.50.0.120 --mac 52:54:00:00:00:20 --hostname dual');
    const add = 'allocate --vm dual --nic eth0 --network six --ip fd00:5::120';
    await output(adviceIn(await stderrOf(add), 'allocation edit'));

    const { mac, hostname } = await service.json<{ mac: string; hostname: string }>('show', 'fd00:5::120');
    assert.deepEqual([mac, hostname], ['52:54:00:00:00:20', 'dual']);
    assert.deepEqual(await nicsOf('dual'), [['eth0', '10.50.0.120', 'fd00:5::120']]);
    await output(add);
  });

  for (const [vm, nic, added, expected] of [
    ['other-family', 'eth1', '-n six --ip fd00:5::130', [['eth1', '10.50.0.130', 'fd00:5::130']]],
    [
      'other-network',
      'ens3',
      '-n lower --ip 10.40.0.131',
      [
        ['ens3', '10.50.0.131'],
        ['eth1', '10.40.0.131'],
      ],
    ],
    [
      'same-network',
      'eth0',
      '-n default --ip 10.50.0.32',
      [
        ['eth0', '10.50.0.132'],
        ['eth1', '10.50.0.32'],
      ],
    ],
  ] as const) {
    it(`after "allocate ${added}" for a declared VM, the advised declaration keeps all addresses`, async () => {
      const [[, ip]] = expected;
      await output(`vm set ${vm} --nic ${nic},network=default,ip=${ip},mac=auto`);
      const warning = await stderrOf(`allocate ${vm} ${added}`);
      assert.equal((await nicsOf(vm))[0][1], ip);
      await output(adviceIn(warning, 'vm set').replaceAll("'", ''));

      assert.deepEqual(await nicsOf(vm), expected);
      await output(`vm config ${vm}`);
    });
  }

  for (const [vm, declared, names] of [
    ['adds-six', '--network six', ['eth0']],
    ['adds-lower', '--network lower --mac auto', ['eth0', 'eth1']],
    ['adds-storage', '--nic storage,network=lower', ['eth0', 'storage']],
  ] as const) {
    it(`after "vm set ${declared} --only" for a hook's VM, the advised declaration makes its address the first again`, async () => {
      const ip = await startByHook(vm);
      await output(adviceIn(await stderrOf(`vm set ${vm} ${declared} --only`), 'vm set').replaceAll("'", ''));

      const nics = await nicsOf(vm);
      assert.deepEqual([nics.map(([name]) => name), nics[0][1]], [names, ip]);
      assert.equal(await startByHook(vm), ip);
    });
  }

  it("a hook's VM that is declared in another network has only its new address after the advised release", async () => {
    await startByHook('moved');
    await output(adviceIn(await stderrOf('vm set moved --network lower --ip 10.40.0.136 --only'), 'release'));

    assert.equal(await startByHook('moved', 'lower'), '10.40.0.136');
    assert.deepEqual(await nicsOf('moved'), [['eth0', '10.40.0.136']]);
  });

  it('the other advice for an address without a NIC name releases only that address', async () => {
    await output('vm set spare --network default --ip 10.50.0.135');
    await output(adviceIn(await stderrOf('allocate spare -n six'), 'release'));
    assert.deepEqual(await nicsOf('spare'), [['eth0', '10.50.0.135']]);
  });

  for (const [vm, first, nic] of [
    ['unnamed', 'allocate --vm unnamed -n default,six', ''],
    ['declared', 'vm set declared --nic ens3,network=default,network=six --nic ens4,network=lower,mac=auto', 'ens3'],
    ['undeclared', 'allocate --vm undeclared --nic ens4 -n blue', 'ens4'],
  ]) {
    it(`the advice to set a MAC keeps the addresses of the ${vm} NIC "${nic}"`, async () => {
      await output(first);
      const nics = await nicsOf(vm);
      const advice = adviceIn(await stderrOf(`vm config ${vm} --format firecracker`), 'allocation edit');
      // The same address may be in several VRFs. Advice omits the default VRF, and the command then asks for it.
      await output(`${advice.replace('MAC', 'auto')}${vm === 'undeclared' ? '' : ' --vrf default'}`);

      assert.deepEqual(await nicsOf(vm), nics);
      assert.equal((await service.run('vm', 'config', vm, '--format', 'firecracker')).code, 0);
    });
  }

  it('if only eth1 is declared, kernel-ip warns, and proxmox gives it ipconfig1', async () => {
    await output('vm set app --nic eth1,network=default,network=six,ip=10.50.0.140,ip=fd00:5::140');
    assert.match(await stderrOf('vm config app --format kernel-ip --family 4'), /does not name NIC "eth1"/);
    assert.match(await output('vm config app --format proxmox'), /^ipconfig1: /);
  });

  it('replacing an address in a reserved range advises no deletion, and the range stays reserved', async () => {
    await output('reservation add 10.50.0.200-10.50.0.209 --network default');
    await output('allocate --vm aside --ip 10.50.0.205 --network default --set-aside');
    const shown = await output('vm set aside --ip 10.50.0.150 --replace');

    assert.match(shown, /Replaced: +10\.50\.0\.205, which stays in its reserved range/);
    assert.doesNotMatch(shown, /reservation delete/);
    assert.match(await stderrOf('allocate --vm other --ip 10.50.0.205 --network default'), /address_reserved/);
  });
});
