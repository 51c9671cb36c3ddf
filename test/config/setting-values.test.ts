import assert from 'node:assert/strict';
import { hostname } from 'node:os';
import { describe, it } from 'node:test';
import type { Config } from '../../src/config/config.ts';
import { loadConfig, type Raw, SERVE_SETTINGS } from '../../src/config/load.ts';
import { formatAddress } from '../../src/base/net/address.ts';
import { formatCidr } from '../../src/base/net/cidr.ts';
import { formatRange } from '../../src/base/net/range.ts';
import { fileWith, variableOf } from './scratch.ts';

/** One setting with four values that differ by source; `read` makes them comparable. */
interface Row {
  readonly name: string;
  readonly flag: string | boolean;
  readonly env: string;
  readonly file: unknown;
  readonly read: (config: Config) => unknown;
  readonly expected: readonly [flag: unknown, env: unknown, file: unknown, fallback: unknown];
}

const ROWS: readonly Row[] = [
  {
    name: 'network',
    flag: '10.1.0.0/16',
    env: '10.2.0',
    file: '10.3.0.0/24',
    read: ({ network }) => network && formatCidr(network),
    expected: ['10.1.0.0/16', '10.2.0.0/24', '10.3.0.0/24', undefined],
  },
  {
    name: 'gateway',
    flag: '172.16.0.11',
    env: '172.16.0.12',
    file: '172.16.0.13',
    read: ({ gateway }) => gateway && formatAddress(gateway.family, gateway.value),
    expected: ['172.16.0.11', '172.16.0.12', '172.16.0.13', undefined],
  },
  {
    name: 'default-gateway',
    flag: 'first',
    env: 'last',
    file: 'first',
    read: ({ defaultGateway }) => defaultGateway,
    expected: ['first', 'last', 'first', 'none'],
  },
  {
    name: 'subnet-length',
    flag: '30',
    env: '31',
    file: 24,
    read: ({ subnetLength }) => subnetLength,
    expected: [30, 31, 24, undefined],
  },
  { name: 'port', flag: '1', env: '2', file: 3, read: ({ port }) => port, expected: [1, 2, 3, 8080] },
  {
    name: 'host',
    flag: '127.0.0.2',
    env: '::1',
    file: 'localhost',
    read: ({ host }) => host,
    expected: ['127.0.0.2', '::1', 'localhost', '127.0.0.1'],
  },
  {
    name: 'socket',
    flag: '/run/a',
    env: '/run/b',
    file: 'c',
    read: ({ socket }) => socket,
    expected: ['/run/a', '/run/b', 'c', undefined],
  },
  {
    name: 'data',
    flag: 'a',
    env: 'b',
    file: 'c',
    read: ({ data }) => data,
    expected: ['a', 'b', 'c', './ippool-data'],
  },
  {
    name: 'exclude',
    flag: '172.16.0.5',
    env: '172.16.0.6-172.16.0.7, 172.16.0.9',
    file: ['172.16.0.8/30', '172.16.0.3'],
    read: ({ exclude }) => exclude?.map(formatRange),
    expected: [
      ['172.16.0.5'],
      ['172.16.0.6-172.16.0.7', '172.16.0.9'],
      ['172.16.0.8-172.16.0.11', '172.16.0.3'],
      undefined,
    ],
  },
  {
    name: 'strategy',
    flag: 'lowest',
    env: 'random',
    file: 'round-robin',
    read: ({ strategy }) => strategy,
    expected: ['lowest', 'random', 'round-robin', undefined],
  },
  ...(['sticky', 'cooldown'] as const).map((name) => ({
    name,
    flag: '12h',
    env: '7d',
    file: 0,
    read: (config: Config) => config[name],
    expected: [43_200, 604_800, 0, undefined] as const,
  })),
  {
    name: 'allow-host',
    flag: 'a.example',
    env: 'b.example,c.example',
    file: ['d.example'],
    read: ({ allowedHosts }) => allowedHosts.slice(1), // the first is the name of this machine
    expected: [['a.example'], ['b.example', 'c.example'], ['d.example'], []],
  },
  {
    name: 'wait-for',
    flag: 'hv1',
    env: 'hv2, hv3.example',
    file: ['hv4'],
    read: ({ waitFor }) => waitFor,
    expected: [['hv1'], ['hv2', 'hv3.example'], ['hv4'], []],
  },
  {
    name: 'allow-origin',
    flag: 'https://a,http://b:1',
    env: 'https://c.example',
    file: ['https://d', 'https://e'],
    read: ({ allowedOrigins }) => allowedOrigins,
    expected: [['https://a', 'http://b:1'], ['https://c.example'], ['https://d', 'https://e'], []],
  },
  {
    name: 'webhook-allow',
    flag: 'hooks.internal',
    env: '10.1.0.0/24,fd00::1',
    file: ['10.1.0.9'],
    read: ({ webhookAllow }) => webhookAllow,
    expected: [['hooks.internal'], ['10.1.0.0/24', 'fd00::1'], ['10.1.0.9'], []],
  },
  {
    name: 'secrets',
    flag: '/a',
    env: '/b',
    file: '/c',
    read: ({ secrets }) => secrets,
    expected: ['/a', '/b', '/c', undefined],
  },
  {
    name: 'checks',
    flag: 'naming=off',
    env: 'overlap=off,acme/overlap=on',
    file: ['no_lease=off'],
    read: ({ checks }) => checks,
    expected: [['naming=off'], ['overlap=off', 'acme/overlap=on'], ['no_lease=off'], []],
  },
  {
    name: 'network-names',
    flag: '^a',
    env: '^b',
    file: '^c',
    read: ({ networkNames }) => networkNames?.source,
    expected: ['^a', '^b', '^c', undefined],
  },
  {
    name: 'jobs',
    flag: 'off',
    env: 'ip_conflicts=0 6 * * 1; utilization_report=off',
    file: 'ip_conflicts=*/5 * * * *',
    read: ({ schedules }) => schedules === 'off' || [...schedules].map(([name, schedule]) => [name, schedule?.text]),
    expected: [
      true,
      [
        ['ip_conflicts', '0 6 * * 1'],
        ['utilization_report', undefined],
      ],
      [['ip_conflicts', '*/5 * * * *']],
      [],
    ],
  },
  {
    name: 'templates',
    flag: fileWith({ a: {} }),
    env: fileWith({ b: {} }),
    file: fileWith({ c: {} }),
    read: ({ templates }) => Object.keys(templates),
    expected: [['a'], ['b'], ['c'], []],
  },
  {
    name: 'limits',
    flag: 'off',
    env: 'dotmac',
    file: 'shared',
    read: ({ limits }) => limits.profile,
    expected: ['off', 'dotmac', 'shared', 'off'],
  },
  {
    name: 'trusted-proxy',
    flag: '10.0.0.1,10.1.0.0/16',
    env: 'fd00::1',
    file: ['10.0.0.3'],
    read: ({ limits }) => limits.proxies.map(formatRange),
    expected: [['10.0.0.1', '10.1.0.0-10.1.255.255'], ['fd00::1'], ['10.0.0.3'], []],
  },
  {
    name: 'compact-bytes',
    flag: '1',
    env: '2',
    file: 3,
    read: ({ compactBytes }) => compactBytes,
    expected: [1, 2, 3, 16 * 1024 * 1024],
  },
  {
    name: 'audit-retention',
    flag: '30',
    env: '0',
    file: 36_500,
    read: ({ auditRetention }) => auditRetention,
    expected: [30, 0, 36_500, undefined],
  },
  {
    name: 'deleted-retention',
    flag: '90',
    env: '12h',
    file: 0,
    read: ({ deletedRetention }) => deletedRetention,
    expected: [90, 43_200, 0, 30 * 86_400],
  },
  {
    name: 'etcd',
    flag: 'http://127.0.0.1:2379',
    env: 'http://a:1, https://b:2',
    file: ['http://c:3'],
    read: ({ etcd }) => etcd,
    expected: [['http://127.0.0.1:2379'], ['http://a:1', 'https://b:2'], ['http://c:3'], undefined],
  },
  ...(['ca', 'cert', 'key'] as const).map((part) => ({
    name: `etcd-${part}`,
    flag: fileWith('flag'),
    env: fileWith('env'),
    file: fileWith('file'),
    read: ({ etcdTls }: Config) => etcdTls?.[part]?.toString(),
    expected: ['flag', 'env', 'file', undefined] as const,
  })),
  {
    name: 'etcd-prefix',
    flag: '/a/',
    env: '/b',
    file: '/c/d',
    read: ({ etcdPrefix }) => etcdPrefix,
    expected: ['/a/', '/b', '/c/d', '/ippool/v1/'],
  },
  {
    name: 'postgres',
    flag: 'postgresql://a',
    env: 'postgres://b/c',
    file: 'postgresql://d,e',
    read: ({ postgres }) => postgres,
    expected: ['postgresql://a', 'postgres://b/c', 'postgresql://d,e', undefined],
  },
  {
    name: 'postgres-read',
    flag: 'postgresql://a',
    env: 'postgres://b/c',
    file: 'postgresql://d,e',
    read: ({ postgres, readsOnly }) => (readsOnly ? postgres : undefined),
    expected: ['postgresql://a', 'postgres://b/c', 'postgresql://d,e', undefined],
  },
  {
    name: 'postgres-schema',
    flag: 'a',
    env: 'b',
    file: 'c',
    read: ({ postgresSchema }) => postgresSchema,
    expected: ['a', 'b', 'c', 'ippool'],
  },
  {
    name: 'node-id',
    flag: 'a',
    env: 'b',
    file: 'c',
    read: ({ nodeId }) => nodeId,
    expected: ['a', 'b', 'c', hostname()],
  },
  {
    name: 'advertise-url',
    flag: 'http://a:1',
    env: 'https://b',
    file: 'http://[::1]:3',
    read: ({ advertiseUrl }) => advertiseUrl,
    expected: ['http://a:1', 'https://b', 'http://[::1]:3', undefined],
  },
  {
    name: 'admin-token-file',
    flag: fileWith('a'.repeat(32)),
    env: fileWith('b'.repeat(32)),
    file: fileWith('c'.repeat(32)),
    read: ({ adminToken }) => adminToken?.[0],
    expected: ['a', 'b', 'c', undefined],
  },
  {
    name: 'console',
    flag: false,
    env: 'yes',
    file: false,
    read: ({ hasConsole }) => hasConsole,
    expected: [false, true, false, true],
  },
  ...Object.entries({
    memory: 'memory',
    netbox: 'hasNetbox',
    ovn: 'hasOvn',
    'require-existing': 'requireExisting',
    'require-token': 'requireToken',
    'insecure-no-auth': 'insecureNoAuth',
  } as const).map(([name, key]) => ({
    name,
    flag: false,
    env: 'yes',
    file: true,
    read: (config: Config) => config[key],
    expected: [false, true, true, false] as const,
  })),
  {
    name: 'debug',
    flag: false,
    env: 'yes',
    file: true,
    read: ({ logLevel }) => logLevel,
    expected: ['info', 'trace', 'trace', 'info'],
  },
  {
    name: 'otlp',
    flag: 'http://a:4318',
    env: 'https://b',
    file: 'http://c',
    read: ({ otlp }) => otlp,
    expected: ['http://a:4318', 'https://b', 'http://c', undefined],
  },
  {
    name: 'log-level',
    flag: 'warn',
    env: 'error',
    file: 'debug',
    read: ({ logLevel }) => logLevel,
    expected: ['warn', 'error', 'debug', 'info'],
  },
  {
    name: 'log-format',
    flag: 'json',
    env: 'text',
    file: 'json',
    read: ({ logFormat }) => logFormat,
    expected: ['json', 'text', 'json', undefined],
  },
  {
    name: 'metrics-port',
    flag: '9464',
    env: '10.0.0.5:9000',
    file: 'off',
    read: ({ metrics }) =>
      typeof metrics === 'object' ? `${metrics.host} ${metrics.port} ${metrics.isLocal}` : metrics,
    expected: ['127.0.0.1 9464 true', '10.0.0.5 9000 false', 'off', undefined],
  },
];

describe('setting sources', () => {
  it("every setting's default is a value that its parser accepts", () => {
    for (const { name, kind, parser, fallback } of SERVE_SETTINGS) {
      if (fallback === undefined) continue;
      assert.ok(kind === 'switch' ? fallback === 'on' : parser.parse(fallback) !== undefined, `--${name} ${fallback}`);
    }
  });

  it('the test of precedence among flags, environment, and file covers every setting', () => {
    // The binary of the node's own etcd member is read together with the cluster file: see the next test. The files of the
    // server's certificate are read together: see server-tls.integration.test.ts; those of a provider: oidc-settings.test.ts.
    // Redis depends on the limits: limit-settings.test.ts. The VRF of dnsmasq depends on its folder: dnsmasq-settings.test.ts.
    // The settings of a DNS server need each other: site-dns-settings.test.ts.
    const others = SERVE_SETTINGS.filter(
      ({ name }) => !/^(?:dnsmasq|dns-|etcd-binary$|redis$|tls-|oidc-|public-url$)/.test(name),
    );
    const missing = others.map(({ name }) => name).filter((name) => !ROWS.some((row) => row.name === name));
    assert.deepEqual(missing, [], `Add a row to ROWS in this file for: ${missing.join(', ')}`);
  });

  for (const { name, flag, env, file, read, expected } of ROWS) {
    it(`loadConfig takes ${name} from the flag, then the environment, then the file, then the default`, () => {
      const path = fileWith({ [name]: file });
      const variables = { [variableOf(name)]: env };
      assert.deepEqual(read(loadConfig({ [name]: flag }, path, variables)), expected[0]);
      assert.deepEqual(read(loadConfig({}, path, variables)), expected[1]);
      assert.deepEqual(read(loadConfig({}, path, {})), expected[2]);
      assert.deepEqual(read(loadConfig({}, undefined, {})), expected[3]);
      // Empty variables and null in a file are how templates say "not set".
      assert.deepEqual(read(loadConfig({}, fileWith({ [name]: null }), { [variableOf(name)]: '' })), expected[3]);
    });
  }

  it('the refusal of an abbreviated range in --exclude shows a range in full', () => {
    assert.throws(
      () => loadConfig({ exclude: '172.16.0.240-250' }, undefined, {}),
      /such as 10\.1\.0\.10-10\.1\.0\.20/,
    );
  });

  it('a cluster node takes the path of etcd from --etcd-binary, then from IPPOOL_ETCD_BINARY, and defaults to "etcd"', () => {
    const cluster = fileWith({
      node_id: 1,
      cluster_id: 1,
      raft_addr: 'localhost:5001',
      api_addr: '',
      data_dir: 'data',
      join: false,
      initial_members: { 1: 'localhost:5001' },
      enable_single_node: true,
    });
    const env = { IPPOOL_ETCD_BINARY: '/env/etcd' };
    const read = (flags: Raw, variables: NodeJS.ProcessEnv) =>
      loadConfig({ cluster, ...flags }, undefined, variables).member?.binary;
    assert.equal(read({ 'etcd-binary': '/flag/etcd' }, env), '/flag/etcd');
    assert.equal(read({}, env), '/env/etcd');
    assert.equal(read({}, {}), 'etcd');
    assert.equal(loadConfig({}, undefined, env).member, undefined);
  });
});
