// The life of VMs and containers on two replayed Proxmox nodes, with real agents, dnsmasq, and udhcpc. Each test continues from the one before.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Hypervisor, missingHypervisor } from '../support/programs/hypervisor.ts';
import { macOf, makeNode, reconciled } from './node.ts';

const SERVER = 'http://10.1.0.11:8080';
const IPPOOL = `IPPOOL_SERVER=${SERVER} ippool`;
const API = `curl -sS ${SERVER}/api/v1`;
const HOOKSCRIPT = '--hookscript local:snippets/ippool';
const GUESTS = [
  { tool: 'qm', vmid: 100, hook: '' },
  { tool: 'qm', vmid: 110, hook: HOOKSCRIPT },
  { tool: 'pct', vmid: 200, hook: '' },
  { tool: 'pct', vmid: 210, hook: HOOKSCRIPT },
] as const;
type Guest = (typeof GUESTS)[number];

const each = (command: (guest: Guest) => string) => GUESTS.map(command).join('\n');
const all = (verb: string, more = '') => each(({ tool, vmid }) => `${tool} ${verb} ${vmid} ${more}`);
const create = ({ tool, vmid, hook }: Guest, mac = macOf(vmid)) =>
  tool === 'qm'
    ? `qm create ${vmid} --name g${vmid} --net0 virtio=${mac},bridge=vmbr0 ${hook}`
    : `pct create ${vmid} --hostname g${vmid} --net0 name=eth0,bridge=vmbr0,hwaddr=${mac},ip=dhcp,type=veth ${hook}`;

describe('a Proxmox cluster that serves all guests', { skip: missingHypervisor() }, () => {
  let pve1: Hypervisor;
  let pve2: Hypervisor;
  /** The ID and the address of each guest. */
  let original: string[][];
  const serve = async () => {
    await pve1.machine.start(
      `sh -c 'echo $$ > service.pid; exec ippool serve --host 10.1.0.11 --insecure-no-auth'`,
      'service.log',
    );
    await pve2.machine.until(`curl --silent --fail ${SERVER}/readyz`);
  };
  const settledOn = async (host: string, vmids: number[] = GUESTS.map(({ vmid }) => vmid)) => {
    const found: string[][] = [];
    for (const vmid of vmids) {
      await pve1.machine.until(
        `${API}/vms/${vmid}?by=vmid | tee vm.json | grep '"host":"${host}","migrating_to":null'`,
      );
      const { vm_id, nics } = JSON.parse(await pve1.run('cat vm.json'));
      found.push([vm_id, ...nics.flatMap(({ addresses }) => addresses.map(({ ip }) => ip))]);
    }
    return found;
  };
  const assertLeases = async (node: Hypervisor) => {
    assert.equal(await reconciled(node), null);
    for (const [index, { vmid }] of GUESTS.entries()) {
      assert.equal(await node.lease('vmbr0', macOf(vmid)), original[index][1]);
    }
  };
  const vmsBecome = (count: number) => pve1.machine.until(`${API}/vms | jq -e 'length == ${count}'`);

  before(async () => {
    pve1 = await makeNode('pve1');
    pve2 = await makeNode('pve2', pve1);
    await Hypervisor.connect([pve1, pve2], ['10.1.0.11/24', '10.1.0.12/24'], 'vmbr0');
    await serve();
  });
  after(() => Promise.all([pve1.stop(), pve2.stop()]));

  it('setup proxmox registers existing LXC containers in ippool only if --all-guests is given', async () => {
    const setup = `${IPPOOL} setup proxmox --bridge vmbr0 --range 10.1.0.100-10.1.0.199 --gateway 10.1.0.1 --domain vm.test`;
    const links = [{ address: macOf(301), addr_info: [{ local: '10.1.0.150', prefixlen: 24 }] }];
    pve1.write('bin/lxc-attach', `#!/bin/sh\necho '${JSON.stringify(links)}'\n`);
    await pve1.run(`pct create 300 --hostname db --net0 name=eth0,bridge=vmbr0,hwaddr=${macOf(300)},ip=10.1.0.100/24
      ${create({ tool: 'pct', vmid: 301, hook: '' })}; pct start 301; chmod +x bin/lxc-attach; ${setup}`);
    await reconciled(pve1);
    await vmsBecome(0);
    await pve1.run('ippool setup proxmox --all-guests');
    await pve2.run(`${setup} --all-guests`);
    assert.deepEqual(
      (await settledOn('pve1', [300, 301])).map(([, ip]) => ip),
      ['10.1.0.100', '10.1.0.150'],
    );
  });

  it('after setup proxmox --all-guests, new VMs and containers get DHCP leases and DNS names', async () => {
    await pve1.run(`${each((guest) => create(guest))}; ${all('start')}`);
    original = await settledOn('pve1');
    await assertLeases(pve1);
    for (const [index, { vmid }] of GUESTS.entries()) {
      assert.deepEqual(await pve1.resolve('10.1.0.11', `g${vmid}.vm.test`), [original[index][1]]);
    }
  });

  it('a Proxmox clone gets an address of its own, which is released when the clone becomes a template', async () => {
    await pve1.run(each(({ tool, vmid }) => `${tool} clone ${vmid} ${vmid + 1}`));
    const clones = await settledOn(
      'pve1',
      GUESTS.map(({ vmid }) => vmid + 1),
    );
    assert.equal(new Set([...original, ...clones].flat()).size, 16);
    await pve1.run(each(({ tool, vmid }) => `${tool} template ${vmid + 1}`));
    await vmsBecome(6);
  });

  it('ippool reports a conflict between a Proxmox container and its clone if both have the same static address', async () => {
    await pve1.run('pct clone 300 302');
    await pve1.machine.until(`${API}/hosts/pve1 | grep claimed`);
    // pve2 may report the conflict first, but the service finds a VMID only in the report of its own node.
    await pve1.machine.until(`${API}/vms/302/why | grep claimed`);
    for (const command of ['status', 'why 300', 'why 302']) {
      const { stdout } = await pve1.machine.run(`${IPPOOL} ${command}`);
      assert.match(stdout.replaceAll(/\s+/g, ' '), /10\.1\.0\.100 is claimed by container 300 .* and container 302/);
    }
    await pve1.run('pct destroy 302');
  });

  it('Proxmox VMs keep their addresses through a live migration, and containers through a restart on another node', async () => {
    await pve1.run('qm set 100 --lock migrate; qm set 110 --lock migrate; pct stop 200; pct stop 210');
    await pve2.run('qm start 100 --migratedfrom pve1; qm start 110 --migratedfrom pve1');
    await pve1.run(all('migrate', 'pve2'));
    await pve2.run(`${all('set', '--delete lock')}; pct start 200; pct start 210`);
    assert.deepEqual(await settledOn('pve2'), original);
    await assertLeases(pve2);
  });

  it('guests that Proxmox HA restarts on another node get their usual IPs by DHCP while the ippool server is down', async () => {
    await pve1.run('kill $(cat service.pid)');
    await pve1.machine.until('! kill -0 $(cat service.pid)');
    await pve2.run(`systemctl stop ippool-agent; ip link set eth0 down; ${all('migrate', 'pve1')}`);
    await pve1.run(all('start'));
    await assertLeases(pve1);
    await pve2.run('ip link set eth0 up');
    await serve();
    await pve2.run('systemctl start ippool-agent');
    assert.deepEqual(await settledOn('pve1'), original);
  });

  it('Proxmox guests keep their addresses through a backup and a restore', async () => {
    for (const step of [`${all('backup')}; ${all('stop')}`, all('begin-restore'), all('end-restore')]) {
      await pve1.run(step);
      await reconciled(pve1);
      await vmsBecome(6);
    }
    await pve1.run(all('start'));
    assert.deepEqual(await settledOn('pve1'), original);
  });

  it('after a snapshot rollback, Proxmox guests keep their original addresses and lose those of NICs added since the snapshot', async () => {
    const device = ({ tool, vmid }: Guest) =>
      `${tool === 'qm' ? 'virtio' : 'name=eth1,ip=dhcp,hwaddr'}=${macOf(vmid, 1)},bridge=vmbr0`;
    await pve1.run(
      `${all('snapshot', 'before')}; ${each((guest) => `${guest.tool} set ${guest.vmid} --net1 ${device(guest)}`)}`,
    );
    await reconciled(pve1);
    assert.equal((await settledOn('pve1')).flat().length, 12);
    await pve1.run(`${all('stop')}; ${all('rollback', 'before')}; ${all('start')}`);
    await assertLeases(pve1);
    assert.deepEqual(await settledOn('pve1'), original);
  });

  it('ippool force starts a Proxmox container by its name while the agent is down', async () => {
    await pve1.run(`pct stop 210; systemctl stop ippool-agent; echo IPPOOL_HOOK_WAIT=0 >> /etc/ippool/hook.conf
      ippool force g210; pct start 210; test -e /var/lib/ippool-agent/forced/${original[3][0]}; systemctl start ippool-agent`);
  });

  it('destroying a Proxmox guest releases its allocations, and a new guest with the same VMID counts as a different VM', async () => {
    for (const guest of GUESTS) {
      const { tool, vmid } = guest;
      await pve1.run(`${tool} stop ${vmid}; ${tool} destroy ${vmid}; ${create(guest, macOf(vmid, 2))}`);
      await reconciled(pve1);
    }
    assert.equal(new Set([...original, ...(await settledOn('pve1'))].map(([id]) => id)).size, 8);
    await vmsBecome(6);
    await pve1.machine.until(`${API}/hosts | jq -e 'all(.in_step and .held_addresses == 0)'`);
  });

  it('a VMware VM imported from an RVTools export keeps its address when it is recreated on Proxmox, with or without the hookscript', async () => {
    for (const [vmid, hook] of [
      [180, ''],
      [181, HOOKSCRIPT],
    ] as const) {
      const row = `Old ${vmid},poweredOn,Network adapter 1,${macOf(vmid)},10.1.0.${vmid},esx1`;
      pve1.write('vNetwork.csv', `VM,Powerstate,NIC label,Mac Address,IPv4 Address,Host\n${row}\n`);
      await pve1.run(`${IPPOOL} import vNetwork.csv
        qm create ${vmid} --name g${vmid} --net0 vmxnet3=${macOf(vmid)},bridge=vmbr0 ${hook}; qm start ${vmid}`);
      assert.deepEqual((await settledOn('pve1', [vmid]))[0].slice(1), [`10.1.0.${vmid}`]);
      assert.equal(await reconciled(pve1), null);
      assert.equal(await pve1.lease('vmbr0', macOf(vmid)), `10.1.0.${vmid}`);
    }
  });
});
