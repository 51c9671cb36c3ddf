import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { Client } from '../../../../src/client/client.ts';
import { nodeFetch } from '../../../../src/client/node-fetch.ts';
import { parseNote, reportersOfNote } from '../../../../src/core/roster/note.ts';
import { RosterSite } from '../../../core/roster/site.ts';
import type { AppOptions } from '../../../support/app.ts';
import { eventually } from '../../../support/until.ts';
import { Hypervisor, withoutProcess } from './site.ts';

/** A service whose data can be replaced under one URL, and the running agents of `hv1` and `hv2`. */
export async function open(t: TestContext, options: AppOptions = {}) {
  const site = await RosterSite.open({ name: 'lan', cidr: '10.9.0.0/28', unique_mac: true, ...options });
  const server = createServer((request, response) => void site.app.handler(request, response)).listen(0, '127.0.0.1');
  server.keepAliveTimeout = 0;
  await once(server, 'listening');
  t.after(() => {
    site.app.feed.close();
    server.close();
    server.closeAllConnections();
  });

  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const hostOf = (name: string, networks = ['lan']) =>
    new Hypervisor(t, name, url, { networks, dnsmasqOf: withoutProcess });
  const hv1 = await hostOf('hv1').start();
  const hv2 = await hostOf('hv2').start();

  /** Stops both agents, and starts the service on other data. */
  const startOn = async (events = site.events) => {
    await Promise.all([hv1.stop(), hv2.stop()]);
    site.app.feed.close();
    await site.startOn(events);
  };
  const losses = () => site.events.filter(({ type }) => type === 'loss_noticed').length;
  const waitEnds = () => eventually(() => assert.deepEqual(site.awaited, []));
  return { site, url, hostOf, hv1, hv2, startOn, losses, waitEnds };
}

export function noteOf({ settings }: Hypervisor): string {
  return JSON.parse(readFileSync(join(settings.state_dir, 'notes.json'), 'utf8')).content.notes.at(-1);
}

export function namesIn(note: string): string[] {
  return reportersOfNote(parseNote(note))
    .map(({ name }) => name)
    .sort();
}

/** Turns on tokens. Each tenant has a VRF and a network with the tenant's name. */
export async function withTenants(t: TestContext, url: string) {
  const clientWith = (token?: string) => new Client({ server: url, token, fetch: nodeFetch() });
  const admin = clientWith((await clientWith().tokens.create({ name: 'root', role: 'admin' })).secret);

  const addTenant = async (name: string) => {
    await admin.tokens.setTenant({ name, vrfs: [name] });
    await admin.networks.add({ name, cidr: '10.8.0.0/28', vrf: name, unique_mac: true });
  };
  const hostOf = async (name: string, tenant: string) => {
    const { secret } = await admin.tokens.create({ name, role: 'allocator', own: true, tenant });
    const hv = new Hypervisor(t, name, url, { token: secret, networks: [tenant], dnsmasqOf: withoutProcess });
    hv.settings.bindings[0].vrf = tenant;
    return hv.start();
  };
  return { admin, addTenant, hostOf };
}
