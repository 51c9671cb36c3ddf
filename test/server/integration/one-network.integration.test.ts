// Real libvirtd, Debian's CNI plugin ptp, OpenTofu, and pynetbox on one host, all with the same network.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { automationExports, missingAutomation } from '../../support/programs/automation.ts';
import { debianPlugins } from '../../support/programs/cni.ts';
import { Hypervisor, missingHypervisor, nicXml } from '../../support/programs/hypervisor.ts';
import { missingProgram } from '../../support/programs/tools.ts';

const SERVER = 'http://127.0.0.1:8080';
const CONFIG = '/usr/local/lib/node_modules/ippool/config';
const NUMBERS = [1, 2, 3, 4];
/** In each round, all clients allocate two addresses at the same time. */
const ROUNDS = [1, 2];
const ipsIn = (text: string) => text.match(/10\.30\.0\.\d+/g) ?? [];
const mac = (number: number) => `52:54:00:00:00:0${number}`;

const TERRAFORM = `
terraform {
  required_providers {
    restapi = { source = "Mastercard/restapi" }
  }
}
provider "restapi" { uri = "${SERVER}" }
variable "vms" { type = number }
module "vm" {
  count  = var.vms
  source = "${CONFIG}/terraform"
  vm_id  = "tofu-\${count.index}"
  nics   = [{ name = "eth0", networks = ["lab"] }]
}
output "ips" { value = join(" ", module.vm[*].ip) }`;

const PYNETBOX = `
import pynetbox
prefix = pynetbox.api("${SERVER}/netbox").ipam.prefixes.get(prefix="10.30.0.0/24")
for _ in range(2):
    print(prefix.available_ips.create())`;

const skip = missingHypervisor() || missingAutomation() || missingProgram(debianPlugins);

describe('libvirt, CNI, Terraform, and the NetBox API', { skip }, () => {
  it('libvirt, CNI, Terraform, and the NetBox API allocate from one network, and no IP is handed out to two of them', async (t) => {
    const host = await Hypervisor.make();
    t.after(() => host.stop());
    const tools = automationExports(host.machine.folder);
    await host.machine.start('ippool serve --netbox --data data', 'ippool.log');
    await host.machine.until(`curl --fail ${SERVER}/readyz`);
    await host.run(`ippool setup libvirt --server ${SERVER} --name lab --cidr 10.30.0.0/24`);
    // Exactly as many addresses as the clients need, and all of them want the lowest.
    await host.run('ippool network update lab --range 10.30.0.2-10.30.0.17 --strategy lowest');

    for (const number of NUMBERS) {
      await host.define({ name: `vm${number}`, nics: nicXml('network', 'lab', mac(number)) });
    }
    const ipam = { type: 'ippool', server: SERVER, network: 'lab' };
    host.write('cni.json', JSON.stringify({ cniVersion: '1.0.0', name: 'lab', type: 'ptp', ipam }));
    host.write('main.tf', TERRAFORM);
    host.write('allocate.py', PYNETBOX);
    await host.run(`${tools}; tofu init`);

    const cni = `CNI_COMMAND=ADD CNI_IFNAME=eth0 CNI_PATH=${debianPlugins()}:${CONFIG}/cni ${debianPlugins()}/ptp < cni.json`;
    const fromNetbox: string[] = [];
    for (const round of ROUNDS) {
      const own = NUMBERS.slice(2 * round - 2, 2 * round);
      const [printed] = await Promise.all([
        host.run(`${tools}; python3 allocate.py`),
        host.run(`${tools}; tofu apply -auto-approve -var vms=${2 * round}`),
        ...own.map((number) => host.run(`virsh start vm${number}`)),
        ...own.map((number) =>
          host.run(`ip netns add c${number}; CNI_CONTAINERID=c${number} CNI_NETNS=/run/netns/c${number} ${cni}`),
        ),
      ]);
      fromNetbox.push(...ipsIn(printed));
    }

    // What each client believes that it has.
    const used = [...fromNetbox, ...ipsIn(await host.run(`${tools}; tofu output ips`))];
    for (const number of NUMBERS) {
      used.push(...ipsIn(await host.run(`ip -n c${number} -4 -brief address show eth0`)));
      used.push(await host.lease('ippool0', mac(number)));
    }
    const all = Array.from({ length: 16 }, (_, index) => `10.30.0.${index + 2}`);
    assert.deepEqual(used.sort(), all.sort());
    assert.match((await host.machine.run(`${tools}; python3 allocate.py`)).stderr, /AllocationError/);
    await host.run('ippool verify --online');
  });
});
