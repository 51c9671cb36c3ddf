// Failed services boot again after a recovery. Each host is a network namespace with real processes.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { openAuthority } from '../../../src/server/auto-tls/authority.ts';
import { cached } from '../../support/programs/cache.ts';
import { missingEtcd } from '../../support/programs/etcd-binary.ts';
import { Machine, missingMachine } from '../../support/programs/machine.ts';
import { missingProgram } from '../../support/programs/tools.ts';
import { recover } from './recover.ts';

const HOSTS = [1, 2, 3] as const;
const TOKEN = 'an-admin-token-of-more-than-32-characters';
const JSON_BODY = "-H 'Content-Type: application/json' -d";
const urlOf = (host: number) => `https://192.0.2.${host}:8080`;

class Hosts {
  readonly machine: Machine;

  private constructor(machine: Machine) {
    this.machine = machine;
  }

  static async make(t: TestContext): Promise<Hosts> {
    const hosts = new Hosts(await Machine.make(['setpriv', 'nft'], ['nftables']));
    t.after(() => hosts.machine.stop());
    await openAuthority(hosts.path('tls'));
    await hosts.run(`echo ${TOKEN} > token; mount -t tmpfs none /run
      ip link add lan up type bridge; ip address add 192.0.2.100/24 dev lan
      for n in ${HOSTS.join(' ')}; do
        mkdir hv$n agent$n; cp -r tls hv$n/
        ip netns add hv$n; ip link add port$n up master lan type veth peer name eth0 netns hv$n
        ip -n hv$n address add 192.0.2.$n/24 dev eth0; ip -n hv$n link set eth0 up; ip -n hv$n link set lo up
      done`);
    return hosts;
  }

  path(name: string): string {
    return join(this.machine.folder, name);
  }

  async run(lines: string): Promise<string> {
    const { code, stdout, stderr } = await this.machine.run(`set -e; ${lines}`);
    assert.equal(code, 0, `${lines}: ${stdout}${stderr}`);
    return stdout;
  }

  /** Starts the service, and starts it again after a failure, as systemd does. */
  serve(host: number, flags = `--data hv${host}`): Promise<void> {
    const common = '--host 0.0.0.0 --tls-auto --admin-token-file token --network 10.1.0.0/24 --jobs off';
    const loop = `until ippool serve ${common} ${flags}; do sleep 1; done`;
    return this.machine.start(`ip netns exec hv${host} sh -c '${loop}'`, `service${host}.log`);
  }

  startAgent(host: number, server: string): Promise<void> {
    const flags = `--server ${server} --host hv${host} --dnsmasq agent${host} --network default --token-file token --cacert tls/ca.pem`;
    return this.machine.start(`ip netns exec hv${host} ippool agent ${flags}`, `agent${host}.log`);
  }

  /** Ends all processes of a host, which then answers no packet. */
  async powerOff(host: number): Promise<void> {
    await this.run(`ip link set port${host} down
      while pids=$(ip netns pids hv${host}); [ -n "$pids" ]; do kill -9 $pids || true; sleep 0.1; done`);
  }

  async plugIn(host: number): Promise<void> {
    await this.run(`ip link set port${host} up; until ip link show port${host} | grep -q 'state UP'; do sleep 0.1; done
      for n in ${HOSTS.join(' ')}; do ip -n hv$n neighbor flush all; done; ip neighbor flush all`);
  }

  curl(host: number, path: string): string {
    return `curl -sS --max-time 20 --cacert tls/ca.pem -H 'Authorization: Bearer ${TOKEN}' ${urlOf(host)}${path}`;
  }

  allocation(host: number, vm: string): string {
    return `${this.curl(host, '/api/v1/ip/allocate')} ${JSON_BODY} '{"vm_id":"${vm}"}'`;
  }

  /** Waits until a service has given a VM an address. */
  allocate(host: number, vm: string): Promise<void> {
    return this.machine.until(`${this.allocation(host, vm)} --fail-with-body`);
  }

  /** Asks a booting service for an address until it says that it has stepped down. None of its answers may have one. */
  async assertStepsDown(host: number, successor: number): Promise<void> {
    const answers = `answers${host}`;
    await this.machine.until(
      `for i in $(seq 20); do ${this.allocation(host, 'late')}; echo; done >> ${answers} 2>&1; grep -q '"successor":"${urlOf(successor)}"' ${answers}`,
    );
    assert.doesNotMatch(await this.run(`cat ${answers}`), /"ip":/);
  }

  waitForLog(name: string, text: string): Promise<void> {
    return this.machine.until(`grep -qF '${text}' ${name}.log`);
  }

  async backUp(host: number): Promise<string> {
    await this.run(`IPPOOL_TOKEN=${TOKEN} ippool backup backup.gz --server ${urlOf(host)} --cacert tls/ca.pem`);
    return this.path('backup.gz');
  }
}

describe(
  'after a recovery',
  { skip: missingMachine() || missingEtcd() || missingProgram(() => cached('nftables')) },
  () => {
    it('an old server that boots after a disaster recovery allocates no address, and the agent on its machine switches to the new server', async (t) => {
      const hosts = await Hosts.make(t);
      const local = 'https://127.0.0.1:8080';
      await hosts.serve(1);
      await hosts.allocate(1, 'first');
      await hosts.run(
        `${hosts.curl(1, '/api/v1/networks/default')} --fail -X PATCH ${JSON_BODY} '{"unique_mac":true}'`,
      );
      await hosts.startAgent(1, local);
      await hosts.startAgent(2, urlOf(1));
      for (const agent of ['agent1', 'agent2']) await hosts.waitForLog(agent, 'Connected to');
      const backup = await hosts.backUp(1);

      await hosts.powerOff(1);
      await hosts.powerOff(2);
      await hosts.plugIn(2);
      await recover(backup, hosts.path('tls'), hosts.path('hv2'));
      await hosts.serve(2);
      await hosts.startAgent(2, local);
      await hosts.machine.until(`${hosts.curl(2, '/api/v1/hosts/hv1/declare-dead?force=true')} --fail -X POST`);
      await hosts.allocate(2, 'second');

      await hosts.plugIn(1);
      await hosts.serve(1);
      await hosts.startAgent(1, local);
      await hosts.assertStepsDown(1, 2);
      await hosts.waitForLog('agent1', `Connected to ${urlOf(2)}`);
      await hosts.machine.until(
        `${hosts.curl(2, '/api/v1/health')} | grep -F '"url":"${urlOf(1)}","has_stepped_down":true'`,
      );
    });

    it('an old server that returns with another host behind a late link keeps asking for a successor, and steps down when the link comes up', async (t) => {
      const hosts = await Hosts.make(t);
      await hosts.serve(1);
      await hosts.allocate(1, 'first');
      await hosts.run(
        `${hosts.curl(1, '/api/v1/networks/default')} --fail -X PATCH ${JSON_BODY} '{"unique_mac":true}'`,
      );
      for (const host of [2, 3]) await hosts.startAgent(host, urlOf(1));
      for (const host of [2, 3]) await hosts.machine.until(`grep -qF ${urlOf(host)} hv1/succession.json`);
      const backup = await hosts.backUp(1);

      for (const host of HOSTS) await hosts.powerOff(host);
      await recover(backup, hosts.path('tls'), hosts.path('hv2'));
      await hosts.serve(2);

      // hv1 and hv3 share a switch whose uplink, to hv2, is still down.
      for (const host of [1, 3]) await hosts.plugIn(host);
      await hosts.run('rm agent3.log');
      await hosts.serve(1);
      await hosts.startAgent(3, urlOf(1));
      await hosts.waitForLog('agent3', 'Connected to');

      // Count the questions without answering them. hv3 gets only those of the rounds, which soon become rare.
      await hosts.run(`for n in 2 3; do ip netns exec hv$n nft 'add table ip asked
      add chain ip asked input { type filter hook input priority 0; }
      add rule ip asked input ip saddr 192.0.2.1 tcp dport 8080 tcp flags syn counter reject with tcp reset'; done`);
      await hosts.plugIn(2);
      const asked = (host: number) =>
        `$(ip netns exec hv${host} nft list ruleset | sed -n 's/.*packets \\([0-9]*\\).*/\\1/p')`;
      await hosts.machine.until(`[ $((${asked(2)} - ${asked(3)})) -ge 4 ]`);

      await hosts.run('ip netns exec hv2 nft flush ruleset');
      await hosts.machine.until(`${hosts.curl(1, '/api/v1/health')} | grep -F '"successor":"${urlOf(2)}"'`);
      await hosts.assertStepsDown(1, 2);
    });

    it('two old cluster nodes that come back after a disaster recovery on another machine step down, and allocate no address', async (t) => {
      const hosts = await Hosts.make(t);
      const members = HOSTS.map((host) => `${host}:192.0.2.${host}:7380`).join(',');
      const node = (folder: string) => `--cluster --config ${folder}/cluster.json`;
      for (const host of HOSTS) {
        const place = `--node-id ${host} --raft-addr 192.0.2.${host}:7380 --data-dir hv${host}`;
        await hosts.run(`ippool cluster ${host === 1 ? 'init' : 'join'} ${place} --initial-members ${members}`);
        await hosts.serve(host, node(`hv${host}`));
      }
      await hosts.allocate(1, 'first');
      for (const host of [1, 2]) await hosts.machine.until(`grep -qF ${urlOf(3)} hv${host}/succession.json`);
      // Two nodes are a majority, so the third may still be starting.
      await hosts.machine.until(`${hosts.curl(3, '/readyz')} --fail`);
      const backup = await hosts.backUp(3);

      for (const host of HOSTS) await hosts.powerOff(host);
      await hosts.plugIn(3);
      await recover(backup, hosts.path('tls'), hosts.path('recovered'));
      await hosts.serve(3, '--data recovered');
      await hosts.machine.until(`${hosts.curl(3, '/api/v1/resume')} --fail -X POST`);
      await hosts.allocate(3, 'second');

      // Only the store tells the successor's new node what it is.
      await hosts.powerOff(3);
      await hosts.plugIn(3);
      const etcd = 'http://127.0.0.1:2379';
      await hosts.machine.start('ip netns exec hv3 etcd --data-dir next-etcd', 'etcd.log');
      await hosts.machine.until(`ip netns exec hv3 curl --fail ${etcd}/health`);
      await hosts.run(`ip netns exec hv3 ippool migrate --from recovered --to-etcd ${etcd}`);
      await hosts.serve(3, `--etcd ${etcd} --tls-dir tls`);
      await hosts.allocate(3, 'third');

      for (const host of [1, 2]) await hosts.plugIn(host);
      for (const host of [1, 2]) await hosts.serve(host, node(`hv${host}`));
      await Promise.all([1, 2].map((host) => hosts.assertStepsDown(host, 3)));
      const programs = await hosts.run(
        'for pid in $(ip netns pids hv1) $(ip netns pids hv2); do cat /proc/$pid/comm; done',
      );
      assert.doesNotMatch(programs, /etcd/);
    });
  },
);
