import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import type { DnsStatus } from '../../../../src/api/schemas/dns.ts';
import { Host, missingHost, withLibrariesOf } from '../dnsmasq/host.ts';
import { cached } from '../../../support/programs/cache.ts';
import { quoted } from '../../../support/programs/machine.ts';
import { missingProgram } from '../../../support/programs/tools.ts';
import { eventually } from '../../../support/until.ts';

/** For `skip`. */
export function missingSite(): string | false {
  return missingHost() || missingProgram(() => cached('bind'));
}

/** Lets the key `ippool` do what ippool needs. */
export const OPEN = 'update-policy { grant ippool zonesub ANY; }; allow-transfer { key ippool; };';

const OPTIONS = `options { directory "/var/lib/bind"; pid-file "/run/named.pid"; session-keyfile none; listen-on { 127.0.0.1; };
  listen-on-v6 { none; }; recursion no; dnssec-validation no; notify no; }; controls { };`;

/** A host with BIND on its own loopback, which is its only interface. */
export class Site {
  readonly host: Host;

  private constructor(host: Host) {
    this.host = host;
  }

  static async make(t: TestContext): Promise<Site> {
    const host = await Host.make();
    t.after(() => host.machine.stop());
    const root = cached('bind');
    for (const path of ['sbin/named', 'sbin/tsig-keygen', 'bin/dig', 'bin/nsupdate']) {
      host.install(String(path.split('/')[1]), `${withLibrariesOf(root)} ${quoted(join(root, 'usr', path))}`);
    }
    await host.run('mkdir /var/lib/bind');
    return new Site(host);
  }

  /** A site whose BIND runs, with the key in `ippool.key`. @param zones the access rules of each zone */
  static async running(t: TestContext, zones: Readonly<Record<string, string>>, algorithm = 'hmac-sha256') {
    const site = await Site.make(t);
    await site.host.run(`tsig-keygen -a ${algorithm} ippool > ippool.key`);
    const blocks = Object.entries(zones).map(
      ([name, rules]) => `zone "${name}" { type primary; file "${name}"; ${rules} };`,
    );
    await site.configure([`include "${site.path('ippool.key')}";`, ...blocks].join('\n'));
    await site.startBind();
    return site;
  }

  path(name: string): string {
    return join(this.host.machine.folder, name);
  }

  read(name: string): string {
    return readFileSync(this.path(name), 'utf8');
  }

  /** Writes named.conf, and an empty file for each of its zones. */
  async configure(text: string): Promise<void> {
    writeFileSync(this.path('named.conf'), `${OPTIONS}\n${text}\n`);
    writeFileSync(
      this.path('empty.zone'),
      '$TTL 300\n@ SOA ns.site.test. root.site.test. 1 1h 1h 1w 60\n@ NS ns.site.test.\n',
    );
    for (const [, zone = ''] of text.matchAll(/^zone "(.+?)"/gm)) {
      await this.host.run(`cp empty.zone /var/lib/bind/${zone}`);
    }
  }

  async startBind(): Promise<void> {
    await this.host.machine.start(`named -g -n 1 -c ${this.path('named.conf')}`, 'named.log');
    await this.host.machine.until("grep ' running$' named.log");
  }

  async stopBind(): Promise<void> {
    await this.kill('/run/named.pid');
  }

  async kill(pidFile: string): Promise<void> {
    await this.host.run(`kill -9 $(cat ${pidFile})`);
    await this.host.machine.until(`! kill -0 $(cat ${pidFile})`);
  }

  /** Starts a server on 10.88.0.0/24, with its log in PORT.log and its process ID in PORT.pid. */
  async serve(zones: string, flags: Readonly<Record<string, string>> = {}, port = 8080): Promise<void> {
    const all = {
      network: '10.88.0.0/24',
      port,
      'dns-server': '127.0.0.1',
      'dns-key-file': 'ippool.key',
      'dns-zones': zones,
      'dns-owner': 'site1',
      ...('etcd' in flags ? {} : { data: `data-${port}` }),
      ...flags,
    };
    const words = Object.entries(all).map(([name, value]) => `--${name} ${value}`);
    await this.host.machine.start(`sh -c 'echo $$ > ${port}.pid; exec ippool serve ${words.join(' ')}'`, `${port}.log`);
    await this.host.machine.until(`curl --silent --fail http://127.0.0.1:${port}/readyz`);
  }

  /** Calls the API, which must succeed. @param line such as `POST /allocations` */
  async call<T = { id: string; ip: string }>(line: string, body?: object, port = 8080): Promise<T> {
    const [method = '', path = ''] = line.split(' ');
    writeFileSync(this.path('body.json'), JSON.stringify(body ?? {}));
    const data = body ? "-H 'Content-Type: application/json' -d @body.json" : '';
    await this.host.run(
      `rm -f response.json; touch response.json; curl -s --fail-with-body -X ${method} ${data} 'http://127.0.0.1:${port}/api/v1${path}' -o response.json || { cat response.json; false; }`,
    );
    return JSON.parse(this.read('response.json') || '{}') as T;
  }

  allocate(vm_id: string, hostname: string, more: object = {}, port = 8080) {
    return this.call('POST /allocations', { network: 'default', vm_id, hostname, ...more }, port);
  }

  status(port = 8080): Promise<DnsStatus> {
    return this.call<DnsStatus>('GET /dns', undefined, port);
  }

  /** Changes a zone as an administrator would. */
  async nsupdate(zone: string, ...lines: string[]): Promise<void> {
    writeFileSync(this.path('update.txt'), ['server 127.0.0.1', `zone ${zone}`, ...lines, 'send', ''].join('\n'));
    await this.host.run('nsupdate -k ippool.key update.txt');
  }

  /** The records of a zone below its top as `NAME TYPE DATA`, sorted, with relative names. */
  async records(zone: string): Promise<string[]> {
    await this.host.run(`dig +noall +answer -k ippool.key @127.0.0.1 ${zone} AXFR > zone.txt`);
    const lines = this.read('zone.txt')
      .split('\n')
      .map((line) => line.split(/\s+/));
    assert.equal(lines[0]?.[3], 'SOA');
    return lines
      .filter(([name = '']) => name.endsWith(`.${zone}.`))
      .map(([name = '', , , ...rest]) => [name.slice(0, -zone.length - 2), ...rest].join(' '))
      .sort();
  }

  /** Waits until a zone has exactly some records. */
  async expect(zone: string, ...records: (string | string[])[]): Promise<void> {
    await eventually(async () => assert.deepEqual(await this.records(zone), records.flat().sort()));
  }
}

/** A record with its marker. */
export function marked(name: string, type: string, data: string, owner = 'site1'): string[] {
  return [`${name} ${type} ${data}${type === 'PTR' ? '.' : ''}`, `${name} TXT "ippool-owner=${owner}" "${data}"`];
}
