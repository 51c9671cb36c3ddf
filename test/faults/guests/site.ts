// A real server, and the four ways to reach it: the hook script on each host, commands, the API, and files to import.
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ippool } from '../../cli/in-process.ts';
import { type Env, HOOK, runHook } from '../../config-files/hook-run.ts';
import { Service } from '../hook/service.ts';
import { MACHINE } from '../hook/site.ts';
import { cidrOf, type Guest, ipsOf, type Network, type Realm } from './guest.ts';

export const HOSTS = ['hv1', 'hv2', 'hv3'];

/** Both VRFs have the same CIDRs. The tenants share a third one. */
const REALMS = [
  { name: 'main', vrf: 'default', isTenant: false, number: 1 },
  { name: 'blue', vrf: 'blue', isTenant: false, number: 1 },
  { name: 'acme', vrf: 'shared', isTenant: true, number: 2 },
  { name: 'globex', vrf: 'shared', isTenant: true, number: 3 },
];

export class Site {
  /** Whether each host has a token with `--own`, instead of one that all hosts share. */
  readonly hasHostTokens: boolean;
  readonly realms: Realm[] = [];
  guests: Guest[] = [];
  readonly steps: string[] = [];
  /** `lowest` gives a freed address to the very next request. */
  readonly service = new Service({ cidr: '10.1.0.0/24', strategy: 'lowest' });
  readonly #folder = mkdtempSync(join(tmpdir(), 'ippool-guests-'));
  /** The number of times that each host has rebooted. */
  readonly #boots = new Map<string, number>();
  readonly #hookTokens = new Map<string, string>();

  constructor(hasHostTokens: boolean) {
    this.hasHostTokens = hasHostTokens;
  }

  async open(): Promise<void> {
    const service = this.service;
    await service.open();
    for (const host of HOSTS) this.#hookTokens.set(host, await service.tokenOf(host));
    if (!this.hasHostTokens) {
      const { secret } = await service.client.tokens.create({ name: 'hooks', role: 'allocator' });
      for (const host of HOSTS) this.#hookTokens.set(host, secret);
    }

    for (const { number, ...place } of REALMS) {
      const networks = {
        lan: { name: place.name === 'main' ? 'default' : `${place.name}-lan`, prefix: `10.${number}.0.` },
        lan6: { name: `${place.name}-lan6`, prefix: `fd00:${number}::` },
        storage: { name: `${place.name}-storage`, prefix: `10.${number}.1.` },
      };
      await this.#addRealm({ ...place, networks, token: service.adminToken });
    }
    this.steps.length = 0;
  }

  async #addRealm(realm: Realm): Promise<void> {
    const networks = Object.values(realm.networks);
    for (const network of networks) if (network.name !== 'default') await this.addNetwork(realm, network);

    if (realm.isTenant) {
      await this.api(realm, 'POST /tenants', { name: realm.name, networks: networks.map(({ name }) => name) });
      const request = { name: realm.name, role: 'operator', tenant: realm.name } as const;
      realm.token = (await this.service.client.tokens.create(request)).secret;
    }
    this.realms.push(realm);
  }

  async addNetwork(realm: Realm, network: Network): Promise<void> {
    const settings = { gateway: 'first', strategy: 'lowest', sticky_seconds: 0 };
    await this.api(realm, 'POST /networks', { cidr: cidrOf(network), name: network.name, vrf: realm.vrf, ...settings });
  }

  close(): void {
    this.service.close();
    rmSync(this.#folder, { recursive: true });
  }

  runRenumberings(): Promise<void> {
    return this.service.runRenumberings();
  }

  reboot(host: string): void {
    this.steps.push(`${host} reboots`);
    this.#boots.set(host, (this.#boots.get(host) ?? 0) + 1);
  }

  /** Returns the folder in which a host's libvirt defines its domains. */
  domainsOf(host: string): string {
    const folder = join(this.#folder, host, 'qemu');
    mkdirSync(folder, { recursive: true });
    return folder;
  }

  /** Runs the hook, which may fail. */
  async tryHook(host: string, args: string[], settings: Env = {}, stdin = '') {
    this.service.pass(1000);
    const folder = join(this.#folder, host);
    mkdirSync(folder, { recursive: true });
    const env = {
      HOOK,
      MACHINE: join(folder, `boot-${this.#boots.get(host)}`),
      IPPOOL_DOMAIN_DIR: this.domainsOf(host),
      IPPOOL_HYPERVISOR: host,
      IPPOOL_TOKEN: this.#hookTokens.get(host),
      ...settings,
    };
    const wrapper = this.#boots.has(host) ? MACHINE : undefined;
    const outcome = await runHook({ folder, url: this.service.url, seconds: '100', env, stdin, wrapper }, args);

    const variables = Object.entries(settings).flatMap(([name, value]) => (value === '' ? [] : `${name}=${value}`));
    const printed = outcome.stdout.match(/^IP(_\d)?=.*/gm) ?? [];
    this.#note(`${host}$ ${[...variables, 'vm-hook.sh', ...args].join(' ')}`, printed.join(' '), outcome.stderr);
    return outcome;
  }

  async hook(host: string, args: string[], settings?: Env, stdin?: string): Promise<string> {
    const { code, stdout } = await this.tryHook(host, args, settings, stdin);
    assert.equal(code, 0, `${host} has refused a rightful ${args.join(' ')}`);
    return stdout;
  }

  /** Runs a command as a realm's operator, and returns its JSON. */
  async command(realm: Realm, ...args: string[]): Promise<string> {
    this.service.pass(1000);
    const env = { IPPOOL_SERVER: this.service.url, IPPOOL_TOKEN: realm.token };
    const { code, stdout, stderr } = await ippool([...args, '--json'], { env });
    this.#note(`${realm.name}$ ippool ${args.join(' ')}`, ipsIn(stdout).join(' '), stderr);
    assert.equal(code, 0, stderr);
    return stdout;
  }

  async import(realm: Realm, rows: readonly Readonly<Record<string, string>>[]): Promise<void> {
    const file = join(this.#folder, 'vms.csv');
    const lines = [Object.keys(rows[0]), ...rows.map((row) => Object.values(row))].map((cells) => cells.join());
    writeFileSync(file, `${lines.join('\n')}\n`);
    this.#note(file, ...lines);
    await this.command(realm, 'import', file);
  }

  /** Sends a request as a realm's operator, or with a host's token. @param call such as `POST /allocations` */
  async api(caller: Realm | string, call: string, body?: object): Promise<string> {
    this.service.pass(1000);
    const [method, path] = call.split(' ');
    const [name, token] =
      typeof caller === 'string' ? [caller, this.#hookTokens.get(caller)] : [caller.name, caller.token];
    const headers = { Authorization: `Bearer ${token}`, 'Content-Type': 'application/json' };
    const response = await fetch(`${this.service.url}/api/v1${path}`, { method, headers, body: JSON.stringify(body) });

    const text = await response.text();
    this.#note(`${name}: ${call} ${JSON.stringify(body) ?? ''}`, ipsIn(text).join(' '));
    assert.ok(response.ok, text);
    return text;
  }

  #note(step: string, ...results: string[]): void {
    const lines = results.flatMap((text) => text.split('\n')).filter((line) => line !== '');
    this.steps.push(`  ${step}`, ...lines.map((line) => `      ${line}`));
  }

  /** No two guests share an address, ippool has each guest's addresses under its ID, and it has no others. */
  async check(): Promise<void> {
    const used = this.guests.flatMap((guest) => ipsOf(guest).map((ip) => [`${guest.realm.vrf} ${ip}`, guest.id]));
    const places = used.map(([place]) => place);
    const shared = places.filter((place, index) => places.indexOf(place) !== index);
    assert.deepEqual(shared, [], 'two guests or NICs share an address');

    const recorded: string[] = [];
    for await (const { vrf, ip, vm_id } of this.service.client.allocations.list()) {
      recorded.push(`${vrf} ${ip} ${vm_id}`);
    }

    const expected = used.map((pair) => pair.join(' '));
    const lost = expected.filter((each) => !recorded.includes(each));
    const leaked = recorded.filter((each) => !expected.includes(each));
    assert.deepEqual({ lost, leaked }, { lost: [], leaked: [] });
  }
}

/** The addresses in a response, or in the output of a command or the hook. */
export function ipsIn(text: string): string[] {
  return Array.from(text.matchAll(/(?:"ip": ?"|^IP(?:_\d)?=')([^"']+)/gm), ([, ip]) => ip);
}
