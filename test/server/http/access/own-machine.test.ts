import assert from 'node:assert/strict';
import type { IncomingMessage } from 'node:http';
import { describe, it } from 'node:test';
import { parseAddress } from '../../../../src/base/net/address.ts';
import { OwnMachine, type Surroundings, type CallerPlace } from '../../../../src/server/http/own-machine.ts';

type Row = readonly [what: string, peer: string | undefined, headers: object, expected: CallerPlace];

const SERVER: Surroundings = { addresses: ['10.1.0.5', '2001:db8::5'], container: undefined };
const container = (hidesSources: boolean): Surroundings => ({
  addresses: ['172.17.0.2'],
  container: { gateways: ['172.17.0.1'], hidesSources },
});
const PROXIES = ['127.0.0.1', '10.1.0.5', '10.1.0.250', '172.17.0.250'].map((text) => {
  const { family, value } = parseAddress(text)!;
  return { family, first: value, last: value };
});
const LOCALHOST = { host: 'localhost:8080' };

function check(surroundings: Surroundings, rows: readonly Row[], isOnSocket = false): void {
  const machine = new OwnMachine({ look: () => surroundings, proxies: PROXIES, isOnSocket });
  for (const [what, remoteAddress, headers, expected] of rows) {
    it(`a request from ${what} counts as ${expected}`, () => {
      assert.equal(machine.locate({ socket: { remoteAddress }, headers } as IncomingMessage), expected);
    });
  }
}

describe('a server on a machine', () => {
  check(SERVER, [
    ['loopback', '127.0.0.2', {}, 'own_machine'],
    ['IPv6 loopback', '::1', {}, 'own_machine'],
    ["the machine's address, mapped into IPv6", '::ffff:10.1.0.5', {}, 'own_machine'],
    ["the machine's IPv6 address", '2001:db8::5', {}, 'own_machine'],
    ['a neighbor that names localhost', '10.1.0.1', LOCALHOST, 'elsewhere'],
    ["a neighbor in the machine's /64", '2001:db8::6', {}, 'elsewhere'],
    ['a connection that has closed', undefined, {}, 'elsewhere'],
  ]);
});

describe('a server behind a proxy', () => {
  const via = (what: string, headers: object, expected: CallerPlace): Row => [what, '127.0.0.1', headers, expected];
  check(SERVER, [
    via('a local client in X-Forwarded-For', { 'x-forwarded-for': '10.1.0.5, 127.0.0.1' }, 'own_machine'),
    via('a local client in X-Real-IP', { 'x-real-ip': '::1' }, 'own_machine'),
    via('a local client in Forwarded', { forwarded: 'proto=http;For="[2001:db8::5]:4711"' }, 'own_machine'),
    via('a local client with its port', { 'x-forwarded-for': '10.1.0.5:4711' }, 'own_machine'),
    via('a remote client in Forwarded', { forwarded: 'for=10.1.0.9;by=127.0.0.1' }, 'elsewhere'),
    via('a remote client with a forged first entry', { 'x-forwarded-for': '127.0.0.1, 10.1.0.9' }, 'elsewhere'),
    via('a remote client with a forged header', { 'x-forwarded-for': '::1', 'x-real-ip': '10.1.0.9' }, 'elsewhere'),
    via('a client that the proxy does not name', { forwarded: 'proto=https' }, 'elsewhere'),
    via('a client with an empty name', { 'x-forwarded-for': '' }, 'elsewhere'),
    via('a client whose name only begins like loopback', { 'x-real-ip': '127.example.com' }, 'elsewhere'),
    ['a local proxy that is not trusted', '127.0.0.2', { 'x-real-ip': '127.0.0.1' }, 'elsewhere'],
    ['a neighbor that poses as a proxy', '10.1.0.9', { 'x-real-ip': '127.0.0.1' }, 'elsewhere'],
    ["a local client of a proxy at the machine's address", '10.1.0.5', { 'x-real-ip': '127.0.0.1' }, 'own_machine'],
    ['this machine through a proxy on another', '10.1.0.250', { 'x-real-ip': '10.1.0.5' }, 'own_machine'],
    ["the loopback of a proxy's machine", '10.1.0.250', { 'x-real-ip': '127.0.0.1' }, 'elsewhere'],
  ]);
});

describe('a server on a Unix socket', () => {
  const rows: Row[] = [
    ['a program', undefined, {}, 'own_machine'],
    ["a proxy's local client", undefined, { 'x-real-ip': '127.0.0.1' }, 'own_machine'],
    ["a proxy's remote client", undefined, { 'x-real-ip': '10.1.0.9' }, 'elsewhere'],
    ['loopback on the metrics port', '127.0.0.1', {}, 'own_machine'],
    ['a neighbor on the metrics port', '10.1.0.9', {}, 'elsewhere'],
    ['a neighbor that poses as a proxy on the metrics port', '10.1.0.9', { 'x-real-ip': '10.1.0.5' }, 'elsewhere'],
  ];
  check(SERVER, rows, true);
});

describe('a server in the container image', () => {
  const viaNginx = (client: string, host: string) => ({ 'x-forwarded-for': client, host });
  check(container(false), [
    ['docker exec', '127.0.0.1', {}, 'own_machine'],
    ['the gateway for localhost', '172.17.0.1', LOCALHOST, 'container_host'],
    ['the gateway for ::1', '172.17.0.1', { host: '[::1]:8080' }, 'container_host'],
    ["the gateway for the host's address", '172.17.0.1', { host: '[2001:db8::5]:8080' }, 'elsewhere'],
    ['the gateway for a name that begins with localhost', '172.17.0.1', { host: 'localhost.test' }, 'elsewhere'],
    ['another container', '172.17.0.3', LOCALHOST, 'elsewhere'],
    ['rootless Podman for localhost', '172.17.0.2', LOCALHOST, 'container_host'],
    ["rootless Podman for the host's address", '172.17.0.2', { host: '10.1.0.5:8080' }, 'elsewhere'],
    ["the host through Compose's nginx", '172.17.0.250', viaNginx('172.17.0.1', '127.0.0.1:8080'), 'container_host'],
    ['rootless Podman through nginx', '172.17.0.250', viaNginx('172.17.0.250', 'localhost'), 'container_host'],
    ['another machine through nginx', '172.17.0.250', viaNginx('10.1.0.9', 'localhost'), 'elsewhere'],
  ]);
  check(container(true), [
    ['Docker Desktop for localhost', '192.168.65.1', LOCALHOST, 'container_host'],
    ["Docker Desktop for the host's address", '192.168.65.1', { host: '10.1.0.5:8080' }, 'elsewhere'],
  ]);
});
