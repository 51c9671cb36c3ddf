import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { loadConfig } from '../../src/config/load.ts';
import { fileWith, refusal } from './scratch.ts';

describe('--postgres', () => {
  const urlOf = (postgres: string, env = {}) => loadConfig({ postgres }, undefined, env).postgres;

  it("--postgres accepts several servers, IPv6, Unix sockets, or only libpq's variables", () => {
    for (const url of [
      'postgresql://',
      'postgres://db',
      'postgresql://app:se%3Acret@db1:5432,db2:65535/app',
      'postgresql://app@[fd00::1]:5432,[::1]/app',
      'postgresql:///app?host=/run/postgresql',
      'postgresql://app@%2Frun%2Fpostgresql/app',
    ]) {
      assert.equal(urlOf(url), url);
    }
  });

  it('--postgres refuses an invalid URL without showing its password', () => {
    for (const postgres of [
      'mysql://db',
      'db',
      'postgresql://a b',
      'postgresql://db:65536',
      'postgresql://db:x',
      'postgresql://a@b@c',
    ]) {
      assert.equal(refusal({ postgres }).details.field, '--postgres', postgres);
    }
    const { message } = refusal({ postgres: 'postgresql://app:secret@db:99999/app' });
    assert.match(message, /app:…@db/);
    assert.doesNotMatch(message, /secret/);
  });

  it("PostgreSQL's TLS modes mean the same as in libpq, also when set by variables", () => {
    const ca = fileWith({});
    assert.equal(urlOf('postgresql://db?sslmode=verify-full'), 'postgresql://db?sslmode=verify-full');
    assert.match(urlOf('postgresql://db', { PGSSLMODE: 'require' })!, /\?sslmode=require&uselibpqcompat=true$/);
    const given = new URL(urlOf('postgresql://db', { PGSSLMODE: 'verify-ca', PGSSLROOTCERT: ca })!).searchParams;
    assert.equal(given.get('sslrootcert'), ca);
    assert.equal(urlOf('postgresql://db?sslmode=disable', { PGSSLMODE: 'require' }), 'postgresql://db?sslmode=disable');
    for (const query of ['sslmode=maybe', 'sslmode=verify-ca', 'sslrootcert=/none.pem']) {
      assert.equal(refusal({ postgres: `postgresql://db?${query}` }).details.field, 'postgres', query);
    }
  });

  it('refuses a security check of libpq that the driver would skip', () => {
    const checks = ['require_auth=scram-sha-256', 'requirepeer=postgres', 'sslcrl=crl.pem', 'sslcrldir=crls'];
    const modes = ['gssencmode=require', 'sslcertmode=require', 'requiressl=1', 'ssl_min_protocol_version=TLSv1.3'];
    for (const query of [...checks, ...modes]) {
      assert.match(refusal({ postgres: `postgresql://db?port=5432&${query}` }).message, new RegExp(query));
    }

    const harmless = 'postgresql://db?gssencmode=disable&sslcrl=&ssl_min_protocol_version=TLSv1.2';
    assert.equal(urlOf(harmless), harmless);
  });
});

describe('the place of the data', () => {
  const URL = 'postgresql://app@db/app';
  const placeOf = (flags: Record<string, string | boolean>, env: Record<string, string>, file?: string) => {
    const { memory, etcd, postgres } = loadConfig(flags, file, env);
    return { memory, etcd: etcd?.join(), postgres };
  };

  it('when the server chooses its storage backend, a flag overrides the environment, and the environment overrides the settings file', () => {
    const etcd = 'http://127.0.0.1:2379';
    const none = { memory: false, etcd: undefined, postgres: undefined };
    assert.deepEqual(placeOf({ postgres: URL }, { IPPOOL_ETCD: etcd }), { ...none, postgres: URL });
    assert.deepEqual(placeOf({ etcd }, { IPPOOL_POSTGRES: URL }), { ...none, etcd });
    assert.deepEqual(placeOf({}, { IPPOOL_MEMORY: '1' }, fileWith({ etcd: [etcd] })), { ...none, memory: true });
    assert.deepEqual(placeOf({}, { IPPOOL_MEMORY: '0' }, fileWith({ etcd: [etcd] })), { ...none, etcd });
    assert.match(refusal({ etcd, postgres: URL }).message, /--etcd and --postgres/);
    assert.match(
      refusal({}, undefined, { IPPOOL_MEMORY: '1', IPPOOL_POSTGRES: URL }).message,
      /--memory and --postgres/,
    );
  });

  it('DATABASE_URL is used only with --postgres-schema, and only if no other store is named', () => {
    const schema = { 'postgres-schema': 'ippool' };
    const env = { DATABASE_URL: URL };
    assert.equal(loadConfig(schema, undefined, env).postgres, URL);
    assert.equal(loadConfig(schema, undefined, env).postgresFrom, 'DATABASE_URL');
    assert.equal(loadConfig({}, undefined, env).postgres, undefined, 'it may belong to another program');
    for (const place of [{ memory: true }, { data: 'x' }, { etcd: 'http://127.0.0.1:1' }]) {
      assert.equal(loadConfig({ ...schema, ...place }, undefined, env).postgres, undefined, Object.keys(place)[0]);
    }
    const other = { ...schema, postgres: 'postgresql://other' };
    assert.equal(loadConfig(other, undefined, env).postgres, other.postgres);
    assert.equal(loadConfig(schema, undefined, { DATABASE_URL: 'mysql://db/app' }).postgres, undefined);
  });
});
