import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import type { TestContext } from 'node:test';
import { openAuthority } from '../../../src/server/auto-tls/authority.ts';
import { Client } from '../../../src/client/client.ts';
import { nodeFetch } from '../../../src/client/node-fetch.ts';
import { type Running, start } from '../../../src/server/wiring/compose.ts';
import { loadConfig } from '../../../src/config/load.ts';
import type { PoolError } from '../../../src/base/errors.ts';
import { recover, restore } from './recover.ts';

/** Hosts that are numbered from 1, each with a loopback address and a data folder. Their services run in this process, on one port. */
export class Site {
  readonly folder = mkdtempSync(join(tmpdir(), 'ippool-succession-'));
  readonly tls = join(this.folder, 'tls');
  readonly caFile = join(this.tls, 'ca.pem');
  /** The errors that would have ended a process, by host. */
  readonly fatal = new Map<number, PoolError>();
  port = 0;
  readonly #running = new Map<number, Running>();
  #backups = 0;

  /** Starts the service on host 1, and lets hosts 2 and 3 report to it. */
  static async make(t: TestContext): Promise<Site> {
    const site = new Site();
    t.after(() => site.#remove());
    await openAuthority(site.tls);
    cpSync(site.tls, join(site.dir(1), 'tls'), { recursive: true });
    await site.start(1);
    for (const host of [2, 3]) await site.report(host, 1);
    return site;
  }

  address(host: number): string {
    return `127.0.79.${host}`;
  }

  url(host: number): string {
    return `https://${this.address(host)}:${this.port}`;
  }

  dir(host: number): string {
    return join(this.folder, `hv${host}`);
  }

  async start(host: number, flags = {}): Promise<void> {
    const place = { host: this.address(host), port: String(this.port), data: this.dir(host) };
    const all = { ...place, 'tls-auto': true, network: '10.1.0.0/24', jobs: 'off', ...flags };
    const config = loadConfig(all, undefined, {});
    const running = await start({ ...config, logLevel: 'silent' }, (error) => this.fatal.set(host, error));
    this.#running.set(host, running);
    this.port = Number(new URL(running.url).port);
  }

  async stop(host: number): Promise<void> {
    await this.#running.get(host)?.stop();
    this.#running.delete(host);
  }

  async restart(host: number): Promise<void> {
    await this.stop(host);
    await this.start(host);
  }

  /** @param from the host whose address the connections have */
  client(host: number, from = host): Client {
    const options = { ca: readFileSync(this.caFile), localAddress: this.address(from), agent: false };
    return new Client({ server: this.url(host), fetch: nodeFetch(undefined, options) });
  }

  async report(host: number, to: number, more = {}): Promise<void> {
    await this.client(to, host).hosts.report(`hv${host}`, { bindings: [], ...more });
  }

  async backUp(host: number): Promise<string> {
    const file = join(this.folder, `backup-${++this.#backups}.gz`);
    const fetch = nodeFetch(undefined, { ca: readFileSync(this.caFile) });
    const { status, body } = await fetch(`${this.url(host)}/api/v1/backup`, {
      method: 'GET',
      headers: { connection: 'close' },
    });
    assert.equal(status, 200);
    await writeFile(file, body as Readable);
    return file;
  }

  /** Makes a successor on a host, and starts it. */
  async recover(backup: string, host: number, now?: number): Promise<void> {
    await recover(backup, this.tls, this.dir(host), now);
    await this.start(host);
  }

  /** Restores a backup on a host without making a successor, and starts the service. */
  async restore(backup: string, host: number): Promise<void> {
    await restore(backup, this.tls, this.dir(host));
    await this.start(host);
  }

  /** The state of a host's service: `healthy`, the URL for which it has stepped down, or the code of another error. */
  async stateOf(host: number): Promise<string> {
    try {
      return (await this.client(host).health()).status;
    } catch (error) {
      const { code = 'unreachable', details } = error as PoolError;
      return code === 'service_replaced' ? String(details.successor) : code;
    }
  }

  /** The settings of an agent on a host. */
  agentSettings(host: number, server: string | string[]) {
    const dnsmasq = join(this.folder, `agent${host}`);
    return {
      server,
      host: `hv${host}`,
      ca_file: this.caFile,
      state_dir: join(dnsmasq, 'state'),
      bindings: [{ dnsmasq }],
    };
  }

  async #remove(): Promise<void> {
    await Promise.all([...this.#running.keys()].map((host) => this.stop(host)));
    rmSync(this.folder, { recursive: true });
  }
}
