// Runs the container commands of the README, the manual, and the Compose files under a real Docker engine. test/container covers what
// needs control groups.
import assert from 'node:assert/strict';
import { after, before, beforeEach, describe, it } from 'node:test';
import { INSTALL_WRAPPER, SETTINGS_FILE, WRITE_SETTINGS } from '../../docs/pasted-blocks.ts';
import { pageText, shellBlocks, tableRows, unwrappedText } from '../../support/page.ts';
import { KERNEL_FLAGS } from '../../support/programs/guest.ts';
import { quoted } from '../../support/programs/machine.ts';
import { IS_FULL_SIZE } from '../../support/size.ts';
import { define } from '../libvirt.ts';
import { missingDockerHost } from './engine.ts';
import { Site } from './site.ts';

const PAGE = 'docs/operate/container.md';
const SIDECAR = 'docs/start/sidecar.md';
const [BUILD, RUN] = unwrappedText('README.md').match(/^docker (?:build|run) .*/gm)!;
const LOSE_VOLUME = ['docker rm --force ippool', 'docker volume rm ippool-data', RUN];
const INSTALL = shellBlocks('docs/start/install.md', '## Run the container', 'shell');
const TLS = shellBlocks('docs/operate/certificates.md', '## In a container', 'shell');
const [BACK_UP, RESTORE, UPGRADE, [MOVE], RESTORE_CLUSTER, [UPGRADE_CLUSTER]] = [
  '## Back up',
  '## Restore',
  '## Upgrade',
  '## Move from docker run to Compose',
  '## Clusters',
  '### Upgrade a cluster',
].map((heading) => shellBlocks(PAGE, heading));
const [RUST_RUN] = /^docker run .*/m.exec(pageText('test/docs/guides/rust-ippool.sh'))!;
const [RESUME_CLUSTER] = /docker compose exec [^`]*resume/.exec(pageText(PAGE))!;

/** The manual's forms for a single server, in the order of its blocks. */
const FORMS = [
  { name: 'docker run', enter: 'cd .', container: 'ippool', resume: 'docker start ippool' },
  { name: 'Compose', enter: 'cd config', container: 'config-ippool-1', resume: 'docker compose up -d' },
];
const CLUSTERS = ['compose.cluster.yaml', 'compose.postgres.yaml'];
const NODES = ['ippool-1', 'ippool-2', 'ippool-3'];
const PORTS = [8081, 8082, 8083, 8080];
const ONE_VM = { 'vm-1': '172.16.0.2' };

/** Holds up Docker, but not libvirt, for longer than the hook retries by default. The hook creates this folder at its first call. */
const LATE_NETWORK = `[Unit]
Before=network-online.target
[Service]
Type=oneshot
ExecStart=sh -c 'until [ -d /var/lib/ippool-vm-hook ]; do sleep 0.2; done; sleep 17'
[Install]
WantedBy=network-online.target`;

/** Gives the host a LAN with another machine, which is also its default router. */
const ADD_ROUTER = [
  'ip netns add router; ip link add lan up type veth peer name eth0 netns router; ip -n router link set eth0 up',
  'ip -n router address add 10.7.0.1/24 dev eth0; ip -n router address add fd00:7::1/64 dev eth0 nodad',
  'ip address add 10.7.0.2/24 dev lan; ip address add fd00:7::2/64 dev lan nodad',
  'ip route add default via 10.7.0.1; ip route add default via fd00:7::1',
];

const FROM_ROUTER = 'ip netns exec router';
const FORGED = "-H 'Host: localhost:8080'";

/** A seccomp profile under which `socket(AF_INET6, …)` fails with EAFNOSUPPORT, as it does on a kernel without IPv6. */
const WITHOUT_IPV6 = JSON.stringify({
  defaultAction: 'SCMP_ACT_ALLOW',
  syscalls: [
    { names: ['socket'], args: [{ index: 0, op: 'SCMP_CMP_EQ', value: 10 }], action: 'SCMP_ACT_ERRNO', errnoRet: 97 },
  ],
});

/** Runs Podman without root. The test host has neither controllers for control groups nor a file system for a user's overlays. */
const podman = (words: string) =>
  `su - anna -c 'podman --runtime runc --storage-driver vfs --cgroup-manager cgroupfs ${words}'`;

/** The commands in the comment at the top of a Compose file. */
function commandsOf(file: string): { start: string[]; request: string } {
  const start = [...pageText(`config/${file}`).matchAll(/^# ((?:printf|docker|curl) .*)/gm)].map(([, line]) => line);
  return { request: start.pop()!, start };
}

const select = (file: string) => `cd config; export COMPOSE_FILE=${file}`;

describe('ippool under Docker', { skip: missingDockerHost() }, () => {
  let site: Site;
  before(async () => {
    site = await Site.make();
  });
  beforeEach(() => site.reset());
  after(() => site?.stop());

  /** Follows the installation page, whose last command needs a server that is ready. */
  async function install(form: number): Promise<void> {
    const lines = INSTALL[form];
    await site.run(...lines.slice(0, -1));
    await site.untilReady(8080);
    assert.match(await site.run(FORMS[form].enter, lines.at(-1)!), /No allocations|vm-1/);
  }

  async function assertNamesInManual(startedWith: string): Promise<void> {
    const [, ...cells] = tableRows(PAGE, 'started with').find(([first]) => first === `\`${startedWith}\``)!;
    const names = (await site.names()).split('\n');
    for (const cell of cells) assert.ok(names.includes(cell.split('`')[1]), `${cell} in ${names.join(' ')}`);
  }

  /** @param prefix runs curl on another machine, or is empty */
  async function status(prefix: string, address: string, flags = '', path = 'api/v1/ip/allocations'): Promise<number> {
    const curl = `curl -sS -o /dev/null -w '%{http_code}' ${flags} 'http://${address}:8080/${path}'`;
    return Number(await site.run(`${prefix} ${curl}`));
  }

  /** Asserts that an ordinary user of the host cannot reach etcd, not even by naming the bridge of its network. */
  async function assertEtcdIsPrivate(): Promise<void> {
    const ip = await site.run(
      `docker inspect --format '{{.NetworkSettings.Networks.config_store.IPAddress}}' config-etcd-1-1`,
    );
    const id = await site.run(`docker network inspect --format '{{.Id}}' config_store`);
    const url = `http://${ip.trim()}:2379/version`;
    assert.match(await site.run(`docker exec config-ippool-1-1 wget -q -O - ${url}`), /etcdserver/);

    for (const flags of ['', `--interface br-${id.slice(0, 12)}`]) {
      const curl = `setpriv --reuid nobody curl -s -m 3 -o /dev/null -w '%{http_code}' ${flags} ${url}`;
      assert.equal((await site.attempt(curl)).stdout, '000', flags);
    }
  }

  it("the README's container allocates an address, and the installation page's container finds it in the same volume", async () => {
    await site.run(BUILD, RUN);
    await site.untilReady(8080);
    const [request] = /^curl .*\/allocate$/m.exec(unwrappedText('README.md'))!;
    assert.match(await site.run(request), /"ip":"172\.16\.0\.2"/);
    await assertNamesInManual('docker run');

    assert.equal(await site.run('docker stop ippool > /dev/null', 'docker wait ippool'), '0\n');
    await site.run('docker rm ippool');
    await install(0);
    await site.assertPool(ONE_VM);
  });

  it("with a VM still in the example, the container refuses a new --network until the logged commands have run in the manual's way", async () => {
    const [[stop, example]] = shellBlocks(PAGE, '## Change the network');
    const prefix = example.slice(0, example.indexOf('ippool network resize'));
    await site.run(BUILD, RUN);
    await site.allocate('vm-1');
    await site.run('docker rm --force ippool', RUN.replace('172.16.0.0/24', '10.10.0.0/24'));
    await site.host.until('docker logs ippool 2>&1 | grep "run: "');

    const [, advice] = /run: (.*)/.exec(await site.run('docker logs ippool 2>&1'))!;
    await site.run(stop, ...advice.split(' && ').map((command) => prefix + command), example);
    await site.allocate('vm-1');
    await site.assertPool({ 'vm-1': '10.10.0.2' });
  });

  it("after the volume is deleted while the shell example's VMs run, its timer alone brings the pool back, and so does the next start", async (t) => {
    const [bridge, firewall] = shellBlocks(SIDECAR, '## 2. Create a bridge');
    const [copy] = shellBlocks(SIDECAR, '## 3. Boot the guest', 'shell');
    const [timer] = shellBlocks(SIDECAR, '## 5. Clean up after a crash', 'shell');
    const pool = `curl -sSf --max-time 10 http://127.0.0.1:8080/api/v1/allocations | jq -c 'map({vm_id, ip, mac, host}) | sort'`;
    t.after(() =>
      site.attempt(
        'set +e',
        'systemctl disable --now vms-clean-up.timer',
        'systemctl stop vms-clean-up.service',
        'kill $(cat /opt/vms/vms/*/pid)',
        'ip link delete br0',
      ),
    );
    await site.run(BUILD, RUN, ...bridge, ...firewall, 'cp /srv/guest/vmlinuz /srv/guest/initrd.cpio .', ...copy);
    await site.run(
      'cd /opt/vms',
      `sed -i 's/quiet/${KERNEL_FLAGS}/' start-vm.sh`,
      "sed -i 's/=1min/=3s/' vms-clean-up.timer",
    );
    await site.untilReady(8080);
    // The gap at 172.16.0.2 tells restored addresses from newly allocated ones.
    await site.allocate('vm-1');
    await site.run('cd /opt/vms', './start-vm.sh web1', './start-vm.sh web2', ...timer);
    await site.run('docker exec ippool ippool release --vm vm-1');
    const ping = 'ping -c 1 -W 2 172.16.0.3; ping -c 1 -W 2 172.16.0.4';
    await site.host.until(ping);
    const before = await site.run(pool);

    await site.run(...LOSE_VOLUME);
    await site.host.until(`[ "$(${pool})" = ${quoted(before.trim())} ]`);
    await site.host.until('journalctl --unit vms-clean-up | grep "Restored 172.16.0.4 of web2"');
    await site.host.until(ping);
    await site.allocate('vm-2');
    await site.allocate('vm-3');
    await site.assertPool({ web1: '172.16.0.3', web2: '172.16.0.4', 'vm-2': '172.16.0.2', 'vm-3': '172.16.0.5' });

    // Without the timer, two VMs start while the new container is still starting.
    await site.run(
      'systemctl stop vms-clean-up.timer vms-clean-up.service',
      "sed -i 's/-daemonize/& -S/' /opt/vms/start-vm.sh",
    );
    await site.run(...LOSE_VOLUME, '/opt/vms/start-vm.sh web3', '/opt/vms/start-vm.sh web4');
    await site.assertPool({ web1: '172.16.0.3', web2: '172.16.0.4', web3: '172.16.0.2', web4: '172.16.0.5' });
  });

  it("after the volume is deleted, a VM that the generic hook starts at once gets no other VM's address", async () => {
    const start = (vm: string) => `IPPOOL_SECONDS=300 config/vm-hook.sh start ${vm}`;
    await site.run(BUILD, RUN, start('web1'), start('web2'));

    assert.match(await site.run(...LOSE_VOLUME, start('web3')), /^IP='172\.16\.0\.66'$/m);
    await site.assertPool({ web1: '172.16.0.2', web2: '172.16.0.3', web3: '172.16.0.66' });
  });

  it("after a reboot with a late network, the manual's libvirt wrapper starts an autostart guest on its old address", async (t) => {
    const { host } = site;
    t.after(() =>
      host.attempt(`set +e; rm /etc/libvirt/hooks/qemu ${SETTINGS_FILE}; systemctl disable late-network; systemctl restart libvirtd
        virsh destroy vm1; virsh undefine vm1; virsh net-autostart --disable default; virsh net-destroy default`),
    );
    await site.run(BUILD, RUN, WRITE_SETTINGS.trim(), INSTALL_WRAPPER.trim());
    await define(host, 1, 'network', 'default');
    // The gap at 172.16.0.2 tells the old address from a new one.
    await site.allocate('vm-1');
    await host.run('virsh net-start default; virsh net-autostart default; virsh start vm1; virsh autostart vm1');
    await host.run('docker exec ippool ippool release --vm vm-1');
    const pool = { [(await host.run('virsh domuuid vm1')).trim()]: '172.16.0.3' };
    await site.assertPool(pool);

    await host.write('/etc/systemd/system/late-network.service', LATE_NETWORK);
    await host.run('systemctl enable late-network');
    await host.reboot();

    // libvirt responds only after it has tried to start its autostart guests.
    assert.match(await host.run('virsh domstate vm1'), /^running$/m);
    await site.assertPool(pool);
  });

  it("the manual's line carries a pool from docker run to Compose, so that the next VM gets another address", async () => {
    const refusal = async () => {
      const { code, stderr } = await site.attempt('cd config', ...MOVE);
      assert.notEqual(code, 0);
      return stderr;
    };
    await site.run(BUILD, RUN);
    await site.allocate('vm-1');
    assert.match(await refusal(), /in use by another ippool/);

    await site.run('docker stop ippool', 'cd config', ...MOVE);
    await install(1);
    assert.equal(await site.allocate('vm-2'), '172.16.0.3');
    await site.assertPool({ ...ONE_VM, 'vm-2': '172.16.0.3' });

    await site.run('cd config', 'docker compose stop');
    assert.match(await refusal(), /already contains data/);
    await site.run('cd config', `${MOVE[0]} --replace`, 'docker compose up -d');
    await site.assertPool(ONE_VM);

    await site.run('docker rm ippool', 'docker volume rm ippool-data', 'cd config', 'docker compose down --volumes');
    assert.equal(await site.names(), '');
    assert.match(await refusal(), /it is empty\. Nothing was changed/);
  });

  for (const [form, { name, enter, container, resume }] of FORMS.entries()) {
    it(`with ${name}, a restore returns to the backup, and a failed backup keeps the earlier file`, async () => {
      await install(form);
      await site.allocate('vm-1');
      await site.run(enter, ...BACK_UP[form]);
      await site.allocate('vm-2');
      await site.run(`docker exec ${container} ippool token create admin --role admin`);
      assert.notEqual((await site.attempt(enter, ...BACK_UP[form])).code, 0);
      const [onFolder] = RESTORE[FORMS.length + form];
      assert.match(await site.run(enter, ...RESTORE[form], onFolder, resume), /172\.16\.0\.0\/24/);
      await site.assertPool(ONE_VM);
    });

    it(`with ${name}, a backup and the saved CA bring a server with TLS and tokens back on a new volume`, async () => {
      const [start, ...commands] = TLS[form];
      const [save, putBack] = TLS[2].map((line) => line.replace(/(?<=cp |from )ippool/, container));
      const variables = "      IPPOOL_TLS_AUTO: 'true'\\n      IPPOOL_TLS_NAME: ippool.example.com";
      const curl = 'curl -sSf --cacert ca.pem --connect-to ::127.0.0.1: https://ippool.example.com:8080';
      await site.run(BUILD, `sed -i "/environment:/a\\\\${variables}" config/compose.yaml`, enter, start);
      await site.host.until('curl -sSfk https://127.0.0.1:8080/readyz');
      const [token] = /ipp_\S+/.exec(await site.run(enter, ...commands)) ?? assert.fail('no token');
      const allocate = (vmId: string, bearer = token) =>
        site.host.until(
          `cd ippool; ${enter}; ${curl}/api/v1/ip/allocate --oauth2-bearer ${bearer} --json '{"vm_id":"${vmId}"}'`,
        );
      await allocate('vm-1');
      await site.run(enter, `export IPPOOL_TOKEN=${token}`, ...BACK_UP[form], save);

      await site.run(`docker rm --force ${container}`, 'docker volume prune --all --force');
      await site.run(enter, start.replace(/(?:run|up) -d/, 'create'), putBack, ...RESTORE[form]);
      const secret = 'former'.repeat(6);
      const addToken = RESTORE[FORMS.length + form][0]
        .replace('run', 'run -e IPPOOL_TOKEN')
        .replace('network list', 'token create hv1 --role allocator --from-env');
      const endWait = RESTORE[FORMS.length + form][0].replace('network list', 'resume');
      await site.run(enter, endWait, `export IPPOOL_TOKEN=${secret}`, addToken, resume);
      assert.match(await allocate('vm-2', secret), /"ip":"172\.16\.0\.3"/);
    });
  }

  it("a folder of the host works as the volume with both of the manual's recipes", async () => {
    const page = pageText(PAGE).replaceAll('FOLDER', '/root/ippool/data');
    const [, chown, user] = /`(chown -R 10001.*?)`, or pass `(--user .*?)`/.exec(page)!;
    const start = RUN.replace('-v ippool-data', '-v /root/ippool/data');
    await site.run(BUILD, 'mkdir data', chown, start);
    await site.allocate('vm-1');
    await site.run('docker rm --force ippool', 'chown -R 1234:1234 data', start.replace('-d', `-d ${user}`));
    await site.assertPool(ONE_VM);
  });

  it("the manual's upgrade keeps the pool of a container that the Rust ippool's command started without a volume", async () => {
    await site.run(BUILD, RUST_RUN);
    await site.allocate('vm-1');
    await site.run(...UPGRADE[0]);
    await site.assertPool(ONE_VM);
  });

  it("without a token, the Rust ippool's command serves the host, but no other machine, over IPv4, IPv6, and the host's network", async (t) => {
    t.after(() => site.attempt('ip link delete lan', 'ip netns delete router'));
    const firstToken = `--json '{"name":"admin","role":"admin"}'`;
    await site.run(...ADD_ROUTER, BUILD, RUST_RUN);
    await site.allocate('vm-1');

    for (const address of ['localhost', '127.0.0.1', '[::1]']) assert.equal(await status('', address), 200, address);
    for (const address of ['10.7.0.2', '[fd00:7::2]']) {
      assert.equal(await status(FROM_ROUTER, address), 401, address);
      assert.equal(await status(FROM_ROUTER, address, '', 'readyz'), 200, address);
    }
    assert.equal(await status(FROM_ROUTER, '10.7.0.2', FORGED), 401);

    // Docker's proxy for IPv6 hides the source. That is the limit which SECURITY.md names, and it does not reach the first token.
    assert.equal(await status(FROM_ROUTER, '[fd00:7::2]', FORGED), 200);
    assert.equal(await status(FROM_ROUTER, '[fd00:7::2]', `${FORGED} ${firstToken}`, 'api/v1/tokens'), 403);
    const [advice] = /docker exec [^"]*/.exec(await site.run(`curl -sS ${firstToken} localhost:8080/api/v1/tokens`))!;
    const [token] = /ipp_\S+/.exec(await site.run(advice.replace('CONTAINER', 'ippool')))!;
    assert.equal(await status(FROM_ROUTER, '[fd00:7::2]', FORGED), 401);
    assert.equal(await status(FROM_ROUTER, '10.7.0.2', `--oauth2-bearer ${token}`), 200);

    await site.run('docker rm --force ippool', RUST_RUN.replace('-p 8080:8080', '--network host'));
    await site.allocate('vm-1');
    for (const address of ['10.7.0.2', '[fd00:7::2]']) {
      assert.equal(await status('', address), 200, address);
      assert.equal(await status(FROM_ROUTER, address, FORGED), 401, address);
    }
  });

  it("under rootless Podman, the Rust ippool's command serves localhost, but no other machine, over IPv4 and IPv6", async (t) => {
    t.after(() => site.attempt('set +e', podman('rm --force ippool'), 'ip link delete lan', 'ip netns delete router'));
    await site.run(...ADD_ROUTER, BUILD, 'useradd --create-home anna', `docker save ippool | ${podman('load')}`);
    await site.run(podman(RUST_RUN.replace('docker ', '')));
    await site.allocate('vm-1');

    for (const address of ['localhost', '127.0.0.1', '[::1]']) assert.equal(await status('', address), 200, address);

    // The container has the host's routes, and takes their gateway for its engine. A forged Host therefore needs another source.
    await site.run(
      'ip -n router address add 10.7.0.3/24 dev eth0',
      'ip -n router address add fd00:7::3/64 dev eth0 nodad',
    );
    for (const [address, neighbor] of [
      ['10.7.0.2', '10.7.0.3'],
      ['[fd00:7::2]', 'fd00:7::3'],
    ]) {
      assert.equal(await status(FROM_ROUTER, address), 401, address);
      assert.equal(await status(FROM_ROUTER, address, `${FORGED} --interface ${neighbor}`), 401, address);
    }
  });

  for (const [kernel, flag] of [
    ['has no IPv6', '--security-opt seccomp=without-ipv6.json'],
    ['has switched IPv6 off', '--sysctl net.ipv6.conf.all.disable_ipv6=1'],
  ]) {
    it(`if the kernel ${kernel}, the container serves its host, its own commands, and its health check`, async () => {
      await site.run(BUILD, `echo '${WITHOUT_IPV6}' > without-ipv6.json`, RUN.replace('-d', `-d ${flag}`));
      await site.allocate('vm-1');
      assert.match(await site.run('docker exec ippool ippool list'), /vm-1/);
      await site.host.until('docker exec ippool healthcheck');
    });
  }

  it('compose.yaml starts with the commands in its comment, and keeps its network when the variable is no longer set', async () => {
    const { start, request } = commandsOf('compose.yaml');
    await site.run('export IPPOOL_NETWORK=10.1.0.0/16', ...start);
    await site.untilReady(8080);
    assert.match(await site.run(request), /"ip":"10\.1\.0\.2"/);
    await assertNamesInManual('compose.yaml');
    await site.run('cd config', 'docker compose down', ...UPGRADE[1]);
    assert.equal(await site.allocate('vm-2'), '10.1.0.3');
  });

  for (const [index, file] of CLUSTERS.entries()) {
    const { start, request } = commandsOf(file);

    it(`${file} takes over a single server's pool, and nginx serves it from the nodes that run`, async () => {
      await install(1);
      await site.allocate('vm-1');
      await site.run('cd config', ...BACK_UP[1], 'docker compose -f compose.yaml down');
      await site.run(...start.slice(0, -1), select(file), ...RESTORE_CLUSTER[index]);
      await site.run('docker image rm ippool', start.at(-1)!);
      await site.untilReady(...PORTS);
      await site.assertPool(ONE_VM);
      await assertNamesInManual(file);
      await site.run(select(file), RESUME_CLUSTER);

      await site.run(select(file), 'docker compose stop ippool-1', 'docker compose restart nginx');
      const pool = { ...ONE_VM, 'vm-2': await site.allocate('vm-2') };

      // New containers start in another order: nginx before any node, and then only the last node.
      await site.run(select(file), 'docker compose down', 'docker compose create');
      await site.run(`docker start $(docker ps --all --format '{{.Names}}' | grep -v ippool- | sort --reverse)`);
      await site.run('docker start config-ippool-3-1');
      await site.assertPool(pool);
      assert.match(await site.host.until(request), /"ip":"172\.16\.0\.2"/);
      await site.run(select(file), BACK_UP[1][0].replace('ippool ippool', 'ippool-3 ippool'));
    });
  }

  it("neither the host's users nor a machine that routes through the host can reach the etcd of compose.cluster.yaml", async (t) => {
    t.after(() => site.attempt('ip link delete lan', 'ip netns delete router', 'iptables --policy FORWARD DROP'));
    await site.run(...ADD_ROUTER, ...commandsOf('compose.cluster.yaml').start);
    await site.untilReady(...PORTS);
    await assertEtcdIsPrivate();

    // Docker leaves this policy alone on a host that already forwards packets, as a hypervisor does.
    await site.run('iptables --policy FORWARD ACCEPT', 'ip -n router route add default via 10.7.0.2');

    const statusAt = async (name: string, path: string) => {
      const format = `'{{range .NetworkSettings.Networks}}{{println .IPAddress}}{{end}}'`;
      const curl = `ip netns exec router curl -s -m 3 -o /dev/null -w '%{http_code}\\n' http://$ip:${path}`;
      const output = await site.run(
        `for ip in $(docker inspect --format ${format} config-${name}-1); do ${curl} || true; done`,
      );
      return output.trim().split('\n').sort().at(-1);
    };
    assert.equal(await statusAt('ippool-1', '8080/api/v1/ip/allocations'), '401');
    assert.equal(await statusAt('etcd-1', '2379/version'), '000');
  });

  it('the nodes of compose.postgres.yaml have a role that cannot change the tables', async () => {
    await site.run(...commandsOf('compose.postgres.yaml').start.slice(0, -1));
    await site.run(select('compose.postgres.yaml'), 'docker compose run --rm tables', 'docker compose create ippool-1');
    const variables = `docker inspect --format '{{join .Config.Env "\\n"}}' config-ippool-1-1 | grep -E '^(PG|IPPOOL_POSTGRES)'`;
    const psql = `sh -c 'psql $IPPOOL_POSTGRES -c "DELETE FROM ippool.allocation"'`;
    const { stderr } = await site.attempt(`docker exec --env-file <(${variables}) config-postgres-1 ${psql}`);
    assert.match(stderr, /permission denied for table allocation/);
  });

  if (!IS_FULL_SIZE) return;

  /** The images that the running containers of ippool use. */
  async function images(): Promise<string[]> {
    const ids = await site.run(`docker inspect --format '{{.Image}}' $(docker ps --quiet --filter name=ippool)`);
    return [...new Set(ids.trim().split('\n'))];
  }

  /** Starts the previous release and upgrades it. The pool and all names must stay, also after a power cut. */
  async function assertUpgrade(start: readonly string[], upgrade: () => Promise<unknown>): Promise<void> {
    await site.checkOut('previous');
    await site.run(...start);
    const first = { 'vm-1': await site.allocate('vm-1') };
    const names = await site.names();
    const [old] = await images();

    await site.checkOut('current');
    await upgrade();
    await site.assertPool(first);
    assert.equal(await site.names(), names);
    assert.ok(!(await images()).includes(old));
    const both = { ...first, 'vm-2': await site.allocate('vm-2') };

    await site.host.kill();
    await site.host.boot();
    await site.assertPool(both);
  }

  it("the README's container of the previous release keeps its pool through an upgrade and a power cut, and becomes healthy", async () => {
    await assertUpgrade([BUILD, RUN], () => site.run(...UPGRADE[0]));
    await site.host.until(`docker inspect --format '{{.State.Health.Status}}' ippool | grep -x healthy`);
  });

  it('compose.yaml of the previous release keeps its pool and its names through an upgrade and a power cut', () =>
    assertUpgrade(commandsOf('compose.yaml').start, () => site.run('cd config', ...UPGRADE[1])));

  for (const file of CLUSTERS) {
    it(`${file} of the previous release keeps its pool and its names, and the manual's upgrade stops a node only when the last one is healthy`, async () => {
      await assertUpgrade(commandsOf(file).start, async () => {
        const format = `'{{index .Actor.Attributes "com.docker.compose.service"}} {{.Action}}'`;
        const lines = UPGRADE_CLUSTER.filter((line) => file.includes('postgres') || !line.includes('PostgreSQL'));
        await site.untilReady(...PORTS);
        await site.host.until(`[ $(docker ps --quiet --filter name=ippool --filter health=healthy | wc -l) = 3 ]`);
        await site.run(
          `docker events --filter event=die --filter event=health_status --format ${format} > events &`,
          `trap "kill $!" EXIT`,
          select(file),
          ...lines,
          `timeout 60 sh -c 'until grep "ippool-3 health" ../events; do sleep 0.2; done'`,
        );
        assert.deepEqual(
          (await site.run('cat events')).match(/^ippool-.*/gm),
          NODES.flatMap((node) => [`${node} die`, `${node} health_status: healthy`]),
        );
      });
      if (file.includes('postgres')) return;

      // The network of 2.0.0 admits the host's users, and keeps its options until it is created again.
      await site.run(select(file), 'docker compose down', 'docker compose up -d');
      await site.untilReady(...PORTS);
      await assertEtcdIsPrivate();
      assert.equal(await status('', 'localhost', '', 'api/v1/ip/vm-1'), 200);
    });
  }
});
