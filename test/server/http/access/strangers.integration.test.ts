// A server without tokens, and another machine on its LAN.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { OPERATIONS_BY_ID } from '../../../../src/api/endpoints.ts';
import { OVN_STATUS_PATH } from '../../../../src/server/integration/ovn/api.ts';
import { Machine, missingMachine } from '../../../support/programs/machine.ts';
import { missingNginx, nginxBinary } from '../../../support/programs/nginx.ts';
import { cniBody } from '../../../support/cni-body.ts';

const ADDRESSES = ['10.7.0.2', '[fd00:7::2]'];
const STRANGER = 'ip netns exec stranger';
const NETWORKS = '/api/v1/networks';

const LAN = `mount -t tmpfs tmpfs /run; set -e; ip netns add stranger
  ip link add lan up type veth peer name eth0 netns stranger; ip -n stranger link set eth0 up
  ip -n stranger address add 10.7.0.1/24 dev eth0; ip -n stranger address add fd00:7::1/64 dev eth0 nodad
  ip address add 10.7.0.2/24 dev lan; ip address add fd00:7::2/64 dev lan nodad; ip route add default via 10.7.0.1`;

/** The location in go-ipam's guide to clusters. On port 80, it connects from the trusted address, and on port 81 from another. */
const NGINX = `daemon off; master_process off; pid nginx.pid; events {}
  http {
    access_log off; ${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path tmp;`).join(' ')}
    map $server_port $source { 80 127.0.0.1; 81 127.0.0.2; }
    server {
      listen 80; listen 81;
      location /api/ {
        proxy_pass http://127.0.0.1:8080;
        proxy_bind $source;
        proxy_set_header Host $host;
        proxy_set_header X-Real-IP $remote_addr;
      }
    }
  }`;

describe('a server without tokens on a LAN', { skip: missingMachine() || missingNginx() }, () => {
  let machine: Machine;
  before(async () => {
    machine = await Machine.make();
    assert.equal((await machine.run(LAN)).stderr, '');
    const flags = '--metrics-port 0.0.0.0:9090 --netbox --ovn --limits off --trusted-proxy 127.0.0.1';
    await machine.start(`ippool serve --memory --host :: ${flags}`, 'ippool.log');
    writeFileSync(join(machine.folder, 'nginx.conf'), NGINX);
    await machine.run(`cp ${nginxBinary()} bin`);
    await machine.start('nginx -e stderr -p $PWD -c nginx.conf', 'nginx.log');
    await machine.until('curl -sSf localhost:8080/readyz localhost/api/v1/health');
  });
  after(() => machine?.stop());

  async function status(prefix: string, url: string, flags = ''): Promise<number> {
    return Number((await machine.run(`${prefix} curl -gs -o /dev/null -w '%{http_code}' ${flags} '${url}'`)).stdout);
  }

  it('its own machine is served at every address, and another machine gets only the probes', async () => {
    for (const address of ['localhost', ...ADDRESSES]) {
      assert.equal(await status('', `${address}:8080${NETWORKS}`), 200);
    }
    assert.equal(await status('', `localhost:8080${NETWORKS}`, '-4 --interface 10.7.0.2'), 200);

    for (const address of ADDRESSES) {
      for (const flags of ['', "-H 'Host: localhost'", "-H 'X-Forwarded-For: 127.0.0.1'"]) {
        assert.equal(await status(STRANGER, `${address}:8080${NETWORKS}`, flags), 401, `${address} ${flags}`);
      }
      for (const path of ['/livez', '/readyz', '/healthz', '/api/v1/health']) {
        assert.equal(await status(STRANGER, `${address}:8080${path}`), 200, path);
      }
    }
  });

  it('its own machine is served at a link-local address', async () => {
    await machine.run('ip address add fe80::2/64 dev lan nodad');
    assert.equal(await status('', `http://[fe80::2%25lan]:8080${NETWORKS}`), 200);
    assert.equal(await status(STRANGER, `http://[fe80::2%25eth0]:8080${NETWORKS}`), 401);
  });

  it("another machine is refused if it has taken one of the server's IPv6 addresses first", async () => {
    await machine.run('ip -n stranger address add fd00:7::3/64 dev eth0 nodad; ip address add fd00:7::3/64 dev lan');
    // The server caches its addresses. Once it knows a later one, it has seen the duplicate too.
    await machine.until('ip address show dadfailed | grep fd00:7::3');
    await machine.run('ip address add 10.7.0.3/24 dev lan');
    await machine.until(`curl -sSf --interface 10.7.0.3 10.7.0.2:8080${NETWORKS}`);

    // The server's kernel learns where that address is only from a neighbor solicitation.
    await machine.run('ip -n stranger neighbor flush dev eth0');
    assert.equal(await status(STRANGER, `[fd00:7::2]:8080${NETWORKS}`, '-m 30 --interface fd00:7::3'), 401);
    await machine.run('ip -n stranger address delete fd00:7::3/64 dev eth0');
  });

  it('with a Unix socket, a web page is refused through a proxy, and another machine on the metrics port', async () => {
    const settings = '--allow-host ipam.example.com --metrics-port 0.0.0.0:9091';
    await machine.start(`ippool serve --memory --socket ippool.sock ${settings}`, 'socket.log');
    await machine.until('curl -sSf --unix-socket ippool.sock localhost/readyz');
    const send = (flags: string) => status('', `localhost${NETWORKS}`, `--unix-socket ippool.sock ${flags}`);
    const proxied = "-H 'X-Forwarded-For: 127.0.0.1'";

    assert.equal(await send(`${proxied} -H 'Origin: https://other.example'`), 403);
    assert.equal(await send(`${proxied} -H 'Host: rebound.example'`), 403);
    assert.equal(await send(`${proxied} -H 'Host: ipam.example.com' -H 'Origin: https://ipam.example.com'`), 200);
    assert.equal(await send("-H 'Host: any.example'"), 200);

    await machine.until('curl -sSf 10.7.0.2:9091/metrics');
    assert.equal(await status(STRANGER, '10.7.0.2:9091/metrics'), 401);
  });

  it('doctor does not say that other machines have access', async () => {
    assert.match((await machine.run('ippool doctor')).stdout, /none exist, so only the service's own machine/);
  });

  it('another machine gets 401 from every operation that needs a caller', async () => {
    const calls = Object.entries(OPERATIONS_BY_ID).filter(
      ([id, { permission }]) => permission !== 'public' && !id.includes('/cluster'),
    );
    const requests = calls.map(([id]) => {
      const [method, path] = id.replaceAll(/\{\w+\}/g, 'x').split(' ');
      return `-s -o /dev/null -w '%{http_code} ${method} ${path}\\n' -X ${method} 10.7.0.2:8080${path}`;
    });
    const lines = (await machine.run(`${STRANGER} curl ${requests.join(' --next ')}`)).stdout.trim().split('\n');
    assert.equal(lines.length, calls.length);
    assert.deepEqual(
      lines.filter((line) => !line.startsWith('401 ')),
      [],
    );
  });

  it("another machine is refused on the metrics port, by the other products' APIs, and by the console", async () => {
    for (const [url, flags] of [
      ['10.7.0.2:9090/metrics', ''],
      ['10.7.0.2:8080/netbox/api/ipam/prefixes/', ''],
      [`10.7.0.2:8080${OVN_STATUS_PATH}`, ''],
      [
        '10.7.0.2:8080/cni/v2/STATUS',
        `-d '${cniBody({ cniVersion: '1.1.0', name: 'lan', ipam: { type: 'ippool' } })}'`,
      ],
      ['10.7.0.2:8080/api/v1/ip/allocate', `--json '{"vm_id":"vm-1"}'`],
    ]) {
      assert.match((await machine.run(`${STRANGER} curl -s ${flags} ${url}`)).stdout, /only its own machine/, url);
      assert.match(String(await status('', url, flags)), /^20\d$/, url);
    }
    assert.equal(JSON.parse((await machine.run(`${STRANGER} curl -s 10.7.0.2:8080/login/session`)).stdout).actor, null);
  });

  it('a local nginx lets no other machine in, and serves its own machine if it is trusted', async () => {
    for (const port of [80, 81]) {
      for (const flags of ['', "-H 'X-Forwarded-For: 127.0.0.1' -H 'X-Real-IP: 127.0.0.1' -H 'Host: localhost'"]) {
        assert.equal(await status(STRANGER, `10.7.0.2:${port}${NETWORKS}`, flags), 401);
      }
    }
    assert.equal(await status('', `10.7.0.2:80${NETWORKS}`), 200);
    assert.match((await machine.run(`curl -s localhost:81${NETWORKS}`)).stdout, /--trusted-proxy/);
  });

  it('each of the two remedies in the refusal lets the other machine in', async () => {
    const list = (flags: string) => machine.run(`${STRANGER} ippool network list ${flags}`);
    const { stderr } = await list('--server http://10.7.0.2:8080');

    await machine.start(`ippool serve --memory --host :: --port 8081 ${/--insecure\S+/.exec(stderr)![0]}`, 'open.log');
    await machine.until(`${STRANGER} curl -sSf 10.7.0.2:8081${NETWORKS}`);

    const [create] = /ippool token create \w+ --role admin/.exec(stderr)!;
    const [token] = /ipp_\S+/.exec((await machine.run(create)).stdout)!;
    assert.equal((await list(`--server http://10.7.0.2:8080 --token ${token}`)).code, 0);
  });
});
