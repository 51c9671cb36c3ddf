import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertFails } from '../../proxmox/node.ts';
import { cached } from '../../support/programs/cache.ts';
import { etcdBinary, missingEtcd } from '../../support/programs/etcd-binary.ts';
import { Hypervisor, missingHypervisor } from '../../support/programs/hypervisor.ts';
import { missingProgram } from '../../support/programs/tools.ts';
import { eventually } from '../../support/until.ts';

const skip = missingHypervisor() || missingEtcd() || missingProgram(() => cached('etcdctl'));
const OWN = 'https://127.0.0.1:8080';
const OTHER = 'https://10.1.0.12:8080';

describe('a node without a quorum', { skip }, () => {
  for (const order of [
    ['libvirt', 'server'],
    ['server', 'libvirt'],
  ]) {
    it(`a cluster node that has lost quorum can be uninstalled by passing --undo --force to setup ${order.join(' and then setup ')}`, async (t) => {
      const host = await Hypervisor.make('hv1', ['journalctl']);
      t.after(() => host.stop());
      // A second voting member that never starts takes the quorum.
      await host.run(`ip link add lan up type bridge; ip address add 10.1.0.11/32 dev lan
        echo IPPOOL_ETCD_BINARY=${etcdBinary()} > /etc/default/ippool
        ippool setup libvirt; ippool setup server --cluster --peer-address 10.1.0.11
        cd /var/lib/ippool
        ${cached('etcdctl')}/usr/bin/etcdctl --endpoints https://127.0.0.1:8380 --cacert tls/ca.pem --cert member.pem --key member.pem \
          member add hv2 --peer-urls https://10.1.0.12:7380`);
      await eventually(async () => assert.match(await host.run(`curl -sk ${OWN}/readyz`), /reaches only/));
      const nodes = [OWN, OTHER].map((url, index) => ({ name: `hv${index + 1}`, urls: [url] }));
      await host.run(
        `echo '${JSON.stringify({ version: 1, given: [OWN], nodes })}' > /var/lib/ippool-agent/nodes.json`,
      );

      await assertFails(host, 'ippool setup libvirt --undo', /reaches only 1 of 2 nodes.*--force/);
      for (const part of order) await host.run(`ippool setup ${part} --undo --force`);
      assert.doesNotMatch(await host.run('ls /etc/ippool'), /\.json/);
      assert.equal(await host.run('ss -Hltn sport = :8080 or sport = :7380'), '');
    });
  }
});
