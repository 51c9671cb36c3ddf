import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { withoutEffect } from '../../src/config/environment.ts';
import { loadConfig, SERVE_SETTINGS } from '../../src/config/load.ts';
import { tableRows } from '../support/page.ts';

const read = (env: Record<string, string>, flags = {}) => loadConfig(flags, undefined, env, 'ippool');

describe('the environment of the service', () => {
  it('a value such as tcp://10.96.0.5:8080, which Kubernetes and Docker put into IPPOOL_PORT, is ignored with a warning', () => {
    for (const name of ['IPPOOL_PORT', 'IPAM_PORT']) {
      const config = read({ [name]: 'tcp://10.96.0.5:8080' });
      assert.equal(config.port, 8080);
      assert.match(config.withoutEffect.join(), new RegExp(`^${name}=tcp://10\\.96\\.0\\.5:8080 is ignored: `));
    }
    assert.equal(read({ IPPOOL_PORT: 'tcp://10.96.0.5:8080', IPAM_PORT: '9000' }).port, 9000);
    assert.throws(() => read({ IPPOOL_PORT: 'http://10.96.0.5' }), { code: 'usage' });
  });

  it("a line end after the database's URL, as when a container gets a secret from a file, is ignored", () => {
    const url = 'postgres://ippool:secret@db.example/ippool';
    for (const end of ['\n', '\r\n']) {
      assert.deepEqual(read({ IPPOOL_POSTGRES: url + end }), read({ IPPOOL_POSTGRES: url }));
    }
  });

  it('a variable that chooses the store or protects the service is refused if it holds only a line end', () => {
    const stores = [
      'POSTGRES',
      'POSTGRES_READ',
      'POSTGRES_SCHEMA',
      'ETCD',
      'ETCD_PREFIX',
      'ETCD_CA',
      'REDIS',
      'CONFIG',
    ];
    const guards = ['ADMIN_TOKEN_FILE', 'REQUIRE_TOKEN', 'REQUIRE_EXISTING', 'WAIT_FOR', 'EXCLUDE', 'OIDC_ISSUER'];
    const tls = ['TLS_AUTO', 'TLS_CERT', 'TLS_KEY', 'TLS_CLIENT_CA'];
    for (const name of [...stores, ...guards, ...tls]) {
      for (const end of ['\n', '\r\n']) assert.throws(() => read({ [`IPPOOL_${name}`]: end }), { code: 'usage' }, name);
    }
  });

  it('an IPPOOL_POSTGRES with only a line end is ignored if another setting chooses the store', () => {
    const others: Record<string, string>[] = [
      { IPPOOL_ETCD: 'http://etcd.example:2379' },
      { IPPOOL_POSTGRES_READ: 'postgres://db/app' },
      { IPPOOL_MEMORY: 'true' },
      { DATABASE_URL: 'postgres://db/app', IPPOOL_POSTGRES_SCHEMA: 'ippool' },
    ];
    for (const env of others) assert.deepEqual(read({ ...env, IPPOOL_POSTGRES: '\n' }), read(env));
    assert.deepEqual(read({ IPPOOL_POSTGRES: '' }), read({}));
  });

  it('the server warns if --postgres-schema asks for DATABASE_URL, but an invalid URL leaves it on its data folder', () => {
    const schema = { 'postgres-schema': 'ippool' };
    for (const DATABASE_URL of ['\n', 'postgres://db/app\n', 'mysql://db/app']) {
      assert.match(read({ DATABASE_URL }, schema).withoutEffect.join(), /^DATABASE_URL is ignored/);
      assert.deepEqual(read({ DATABASE_URL }).withoutEffect, []);
    }
    assert.deepEqual(read({ DATABASE_URL: 'postgres://db/app' }, schema).withoutEffect, []);
    assert.deepEqual(read({}, schema).withoutEffect, []);
  });

  it('a line end stays where removing it would lead a service to other data, another CA, or another secret', () => {
    for (const name of ['IPPOOL_DATA', 'IPAM_DB_PATH']) assert.equal(read({ [name]: 'data\r' }).data, 'data\r');
    assert.equal(read({ IPPOOL_TLS_DIR: 'ca\n' }, { 'tls-auto': true }).autoTls.dir, 'ca\n');
    assert.equal(read({ DATABASE_URL: 'postgres://db/app\n' }, { 'postgres-schema': 'ippool' }).postgres, undefined);

    const login = {
      'oidc-issuer': 'https://login.example',
      'oidc-audience': 'ippool',
      'oidc-client-id': 'ippool',
      'public-url': 'https://ippool.example',
    };
    assert.equal(read({ IPPOOL_OIDC_CLIENT_SECRET: 'secret\n' }, login).oidc.browser.clientSecret, 'secret\n');
  });

  it("the scripts' IPPOOL_HYPERVISOR and IPPOOL_VM_NETWORK change no setting, and cause no warning", () => {
    assert.deepEqual(read({ IPPOOL_HYPERVISOR: 'hv1', IPPOOL_VM_NETWORK: 'lab' }), read({}));
  });

  it("IPPOOL_RUN_DIR, which the README's recipe exports, causes no warning", () => {
    assert.deepEqual(read({ IPPOOL_RUN_DIR: '/home/a/.ippool-hook' }), read({}));
  });

  it('an inherited OTEL_EXPORTER_OTLP_ENDPOINT that is not an HTTP URL is ignored with a warning', () => {
    for (const OTEL_EXPORTER_OTLP_ENDPOINT of ['collector:4317', 'grpc://collector:4317']) {
      const env = { OTEL_EXPORTER_OTLP_ENDPOINT };
      assert.equal(read(env).otlp, undefined);
      assert.match(read(env).withoutEffect.join(), /^OTEL_EXPORTER_OTLP_ENDPOINT is ignored/);

      const { otlp, withoutEffect: warnings } = read(env, { otlp: 'http://a:4318' });
      assert.deepEqual([otlp, warnings], ['http://a:4318', []]);
    }
    assert.throws(() => read({ IPPOOL_OTLP: 'collector:4317' }), { code: 'usage' });
  });

  it('OTEL_SDK_DISABLED=true turns traces off, with a warning only if a setting of ippool asks for them', () => {
    for (const OTEL_EXPORTER_OTLP_ENDPOINT of ['http://a:4318', 'a:4317']) {
      const { otlp, withoutEffect: warnings } = read({ OTEL_SDK_DISABLED: 'TRUE', OTEL_EXPORTER_OTLP_ENDPOINT });
      assert.deepEqual([otlp, warnings], [undefined, []]);
    }

    const flags = { otlp: 'http://a:4318' };
    const disabled = read({ OTEL_SDK_DISABLED: 'true' }, flags);
    assert.equal(disabled.otlp, undefined);
    assert.match(disabled.withoutEffect.join(), /^--otlp has no effect/);
    assert.equal(read({ OTEL_SDK_DISABLED: 'false' }, flags).otlp, flags.otlp);
  });

  it('RUST_LOG=debug turns on request logging, for compatibility with the Rust implementation of ippool', () => {
    const table: readonly (readonly [string, boolean])[] = [
      ['debug', true],
      ['TRACE', true],
      ['ippool=debug,tower_http=info', true],
      ['info', false],
      ['info,debugger=warn', false],
      ['', false],
    ];
    for (const [RUST_LOG, debug] of table) {
      assert.equal(read({ RUST_LOG }).logLevel, debug ? 'trace' : 'info', RUST_LOG);
    }
    assert.equal(read({ RUST_LOG: 'debug', IPPOOL_DEBUG: 'false' }).logLevel, 'info');
  });

  it('ippool explains why each unsupported environment variable of DotMac, another IPAM product, has no effect', () => {
    const documented = tableRows('docs/migrate/dotmac.md', 'variable', 'reason').flatMap(([cell = '']) =>
      [...cell.matchAll(/`(IPAM_\w+)`/g)].map(([, name = '']) => name),
    );
    assert.notEqual(documented.length, 0);
    const env = Object.fromEntries(documented.map((name) => [name, '1']));
    const sentences = withoutEffect(env, SERVE_SETTINGS);
    assert.equal(sentences.length, documented.length);
    for (const [at, name] of documented.entries()) {
      assert.match(sentences[at] ?? '', new RegExp(`^${name} has no effect: .`));
    }
  });
});

describe('under the name ipam', () => {
  it("a server started under the program name ipam uses go-ipam's data folder by default", () => {
    const folder = (program: string, flags = {}) => loadConfig(flags, undefined, {}, program).data;
    assert.equal(folder('/usr/local/bin/ipam'), './ipam-data');
    assert.equal(folder('/usr/local/bin/ippool'), './ippool-data');
    assert.equal(folder('./ipam', { data: 'd' }), 'd');
  });
});

describe('the names of a Kubernetes Service', () => {
  it('the server allows Kubernetes Service names (*.svc) in the Host header, unless it listens only on loopback', () => {
    const isAllowed = (host: string) => read({}, { host }).allowedHosts.includes('.svc');
    for (const host of ['0.0.0.0', '::', '10.0.0.7']) assert.equal(isAllowed(host), true, host);
    for (const host of ['127.0.0.1', '127.1.2.3', 'localhost', '::1']) assert.equal(isAllowed(host), false, host);
  });
});
