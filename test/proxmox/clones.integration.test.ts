/*
 * Clones on a replayed node, with real dnsmasq and a router. Each test continues from the one before.
 *
 * All tools first clone the template under the new name, then change the clone in one call, and then start it:
 *
 *     bpg/proxmox        vmCreateClone         at once; it replaces net0, and with an `smbios` block, the UUID
 *     Telmate/proxmox    resourceVmQemuCreate  after `clone_wait`, and it pauses again before the start
 *     Ansible            proxmox_kvm           in a second task, which leaves net0 alone unless it has `update_unsafe`
 */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { type Hypervisor, missingHypervisor } from '../support/programs/hypervisor.ts';
import { Lan } from '../support/programs/lan.ts';
import { assertFails, HOOK, macOf, makeNode, reconciled } from './node.ts';

const API = 'http://127.0.0.1:8080/api/v1';
const SETUP = 'ippool setup proxmox --all-guests --bridge vmbr0 --range 10.1.0.100-10.1.0.199 --keep-dhcp';
const PLAIN = 900;
const HOOKED = 901;

interface Declared {
  readonly vmid: number;
  readonly name: string;
  readonly ip: string;
  readonly mac: string;
}

const nic = (mac: string) => `--net0 virtio=${mac},bridge=vmbr0`;
const ipconfig = ({ ip }: Pick<Declared, 'ip'>) => `--ipconfig0 ip=${ip}/24,gw=10.1.0.1`;
/** The arguments of `qm set`. Proxmox generates a new MAC if net0 is set without one. */
const CHANGES: Readonly<Record<string, (vm: Declared) => string>> = {
  'the MAC': (vm) => `${nic(vm.mac)} --ipconfig0 ip=dhcp`,
  'the MAC and the address': (vm) => `${nic(vm.mac)} ${ipconfig(vm)}`,
  'the MAC and a new UUID': (vm) => `${nic(vm.mac)} --smbios1 uuid=${randomUUID()}`,
  'the address and a generated MAC': (vm) => `${nic(macOf(vm.vmid, 9))} ${ipconfig(vm)}`,
  'only the address': ipconfig,
};

describe('clones on a Proxmox node', { skip: missingHypervisor() }, () => {
  let node: Hypervisor;
  let lan: Lan;
  let lastVmid = 99;

  before(async () => {
    node = await makeNode('pve1', undefined, ['script']);
    await node.run(`ip link add vmbr0 up address 02:00:00:00:01:00 type bridge; ip address add 10.1.0.11/24 dev vmbr0
      ip route add default via 10.1.0.1; echo nameserver 10.1.0.1 > /etc/resolv.conf
      qm create ${PLAIN} ${nic(macOf(PLAIN))} --template 1
      qm create ${HOOKED} ${nic(macOf(HOOKED))} --template 1 --hookscript local:snippets/ippool`);
    lan = await Lan.attach(node, { prefix: '10.1.0', bridge: 'vmbr0' });
    await lan.stopDhcp();
    await lan.startDhcp('--no-resolv', '--domain=lan', '--host-record=nas.lan,10.1.0.5', '--dhcp-option=6,10.1.0.53');
  });
  after(() => node.stop());

  const get = async (path: string) => JSON.parse(await node.run(`curl -fsS '${API}/${path}'`));
  const owners = async () => (await get('allocations')).map(({ vm_id, ip }) => `${vm_id} ${ip}`).sort();
  const holdsEnded = () => node.machine.until(`curl -fsS ${API}/hosts/pve1 | jq -e '.holds == []'`);
  const inTerminal = (line: string) => node.run(`NO_COLOR=1 script -qec '${line}' /dev/null </dev/null`);

  /** Declares a VM as config/terraform does. */
  async function declare(more: object = {}): Promise<Declared> {
    const vmid = ++lastVmid;
    const name = `web${vmid}`;
    const body = JSON.stringify({
      hostname: name,
      nics: [{ name: 'eth0', networks: ['vmbr0'], mac: 'auto' }],
      ...more,
    });
    const { nics } = JSON.parse(await node.run(`curl -fsS -X PUT --json '${body}' ${API}/vms/${name}`));
    return { vmid, name, ip: nics[0].addresses[0].ip, mac: nics[0].mac };
  }

  async function remove(vms: readonly Declared[]): Promise<void> {
    for (const { vmid, name } of vms) {
      await node.run(`qm stop ${vmid}; qm destroy ${vmid}; curl -fsS -X DELETE ${API}/vms/${name}`);
    }
    await node.machine.until(`curl -fsS ${API}/allocations | grep -Fx '[]'`);
  }

  /** Asks for a lease at a VM's port, where the router answers too. */
  async function lease(vmid: number, mac: string, variables = '$ip'): Promise<string> {
    node.write('print', `#!/bin/sh\necho ${variables}\n`);
    const output = await node.run(`chmod +x print; ip netns add guest
      ip link add tap${vmid}i0 up master vmbr0 type veth peer name eth0 address ${mac} netns guest; ip -n guest link set eth0 up
      ip netns exec guest busybox udhcpc -qnf -t 30 -T 1 -O search -s ./print
      ip link delete tap${vmid}i0; ip netns delete guest`);
    return output.trim();
  }

  /** Runs commands of which the agent sees only the result. */
  const unseen = (lines: string) =>
    node.run(`pid=$(cat ippool-agent.service.pid); kill -STOP $pid; trap 'kill -CONT $pid' EXIT\n${lines}`);

  it("setup keeps the router's search domain for a new network, and names its other DNS servers", async () => {
    const output = (await node.run(`${SETUP} --domain vm.example.com`)).replaceAll(/\s+/g, ' ');
    assert.match(output, /VMs search lan for short names/);
    assert.match(output, /to use 10\.1\.0\.53 for DNS, but VMs will ask this host, which forwards to 10\.1\.0\.1\./);
    await node.run(`qm create 800 ${nic(macOf(800))}`);
    await reconciled(node);
    await node.machine.until(`curl -fsS ${API}/vms/800?by=vmid`);
    assert.equal(await lease(800, macOf(800), '$search $dns'), 'vm.example.com lan 10.1.0.11');
    assert.deepEqual(await node.resolve('10.1.0.11', 'nas.lan'), ['10.1.0.5']);
  });

  it('setup does not change the search domains of an existing network', async () => {
    await node.run("ippool network update vmbr0 --search-domains ''");
    assert.doesNotMatch(await node.run(`${SETUP} --filter off`), /short names|for DNS/);
    assert.equal((await get('networks/vmbr0')).search_domains, undefined);
  });

  it('a terminal shows the VMID, and a command that needs the ID prints a line that works', async (t) => {
    t.after(() => node.run('qm destroy 800').then(() => remove([])));
    for (const command of ['list', 'vm list']) {
      assert.match(await inTerminal(`ippool ${command}`), /Name +VMID +Address[^]*vm800 +800 +10\.1\.0\./);
    }
    assert.match(await inTerminal('ippool vm show 800'), /VMID:? +800/);
    assert.doesNotMatch(await node.run('ippool list; ippool vm list; ippool vm show 800'), /VMID/);
    for (const flags of ['--ip 10.1.0.190 --replace', '--aliases shop']) {
      const { stderr } = await node.machine.run(`ippool vm set 800 ${flags}`);
      await node.run(/800 is the VMID of .* Run (.*) instead/.exec(stderr)?.[1] ?? assert.fail(stderr));
    }
    await assertFails(node, 'ippool vm set 800 --hostname shop', /change its name in Proxmox/);
    const { stderr } = await node.machine.run('ippool vm set 800 --network vmbr0 --dry-run');
    const warning = /separate VM, but it is the VMID of vm800\. .* run: (ippool vm set [\da-f-]{36} .*--dry-run)/;
    await node.run(warning.exec(stderr)?.[1] ?? assert.fail(stderr));
    await assertFails(node, 'ippool vm delete 800', /800 is the VMID of vm800\. Use the ID [\da-f-]{36}/);
  });

  it('the hookscript says why a container without ip= gets no address', async () => {
    await node.run(`pct create 801 --net0 name=eth0,bridge=vmbr0,hwaddr=${macOf(801)}`);
    await assertFails(node, `${HOOK} 801 ipconfig`, /Container 801 asks for no address .* Give net0 ip=dhcp/);
    await node.run('pct destroy 801');
  });

  for (const template of [PLAIN, HOOKED]) {
    for (const pauses of ['no pause', 'a pause after the clone', 'a pause after each call']) {
      it(`a clone ${template === HOOKED ? 'with' : 'without'} the hookscript gets only the address of a declared VM, with ${pauses}`, async () => {
        const vms: (Declared & { change: string })[] = [];
        for (const changeOf of Object.values(CHANGES)) {
          const vm = await declare();
          vms.push({ ...vm, change: changeOf(vm) });
        }
        const each = (line: (vm: (typeof vms)[number]) => string) => vms.map(line).join('\n');
        const clone = each(({ vmid, name }) => `qm clone ${template} ${vmid} --name ${name}`);
        const set = each(({ vmid, change }) => `qm set ${vmid} ${change}`);
        const start = each(({ vmid }) => `qm start ${vmid}`);
        if (pauses !== 'no pause') {
          await node.run(clone);
          await node.machine.until(`curl -fsS ${API}/allocations | jq -e 'length == ${2 * vms.length}'`);
        }
        const calls = pauses === 'no pause' ? `${clone}\n${set}` : set;
        const startsUnseen = template === PLAIN && pauses !== 'a pause after each call';
        await unseen(startsUnseen ? `${calls}\n${start}` : calls);
        if (pauses === 'a pause after each call') {
          await reconciled(node);
          // One pass releases the first address. Without a hook, only a later one can tell that the guest has not started with it.
          if (template === PLAIN) await holdsEnded();
        }
        if (!startsUnseen) await node.run(start);

        await reconciled(node);
        assert.equal(await reconciled(node), null);
        assert.deepEqual(await owners(), each(({ name, ip }) => `${name} ${ip}`).split('\n'));
        for (const { vmid, name, ip } of vms) {
          const { vm_id, nics } = await get(`vms/${vmid}?by=vmid`);
          assert.equal(await lease(vmid, nics[0].mac), ip);
          assert.deepEqual(await node.resolve('10.1.0.11', `${name}.vm.example.com`), [ip], vm_id);
        }
        // A guest that has started before the agent saw the change may be using its first address.
        if (startsUnseen) await node.run(each(({ vmid }) => `qm stop ${vmid}`));
        await holdsEnded();
        await remove(vms);
      });
    }
  }

  it('a name alone, an address alone, or a VM of another host or guest links no clone', async () => {
    const vms = [await declare(), await declare(), await declare({ host: 'pve2' }), await declare()];
    const [named, addressed, elsewhere, taken] = vms;
    await unseen(`qm clone ${HOOKED} ${named.vmid} --name ${named.name}
      qm clone ${HOOKED} ${addressed.vmid} --name other ${ipconfig(addressed)}
      qm clone ${HOOKED} ${elsewhere.vmid} --name ${elsewhere.name} ${ipconfig(elsewhere)}
      qm clone ${HOOKED} ${taken.vmid} --name ${taken.name} ${nic(taken.mac)}`);
    assert.doesNotMatch(await node.run(`qm start ${named.vmid}`), new RegExp(named.ip));
    await node.run(`qm start ${taken.vmid}; qm clone ${HOOKED} 802 --name ${taken.name}; qm start 802; qm stop 802`);
    const former = await owners();
    await node.run(`qm set 802 ${ipconfig(taken)}`);
    for (const vmid of [addressed.vmid, elsewhere.vmid, 802]) {
      await assertFails(node, `qm start ${vmid}`, /ipconfig0 sets 10\.1\.0\.\d+, which it cannot have/);
    }
    assert.deepEqual(await owners(), former);
    for (const { name } of [named, addressed, elsewhere]) {
      assert.equal((await get(`vms/${name}`)).linked_uuid, undefined);
    }
  });
});
