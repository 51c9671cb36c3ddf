import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { checkSettings, readSettings } from '../../../../src/features/hypervisors/agent/settings.ts';

const BINDING = { bridge: 'br0', networks: ['lan'], dnsmasq: '/var/lib/a' };

describe('the settings of an agent', () => {
  const WRONG: readonly (readonly [settings: unknown, field: string])[] = [
    [[], 'the file'],
    [{}, 'bindings'],
    [{ bindings: [BINDING], sever: 'http://a' }, 'sever'],
    [{ bindings: [BINDING], server: 'a:8080' }, 'server'],
    ...[[], [1], 1, ['a:8080'], 'http://a,', 'http://a,http://A:80/', 'unix:/a,http://b', ['http://u:p@a']].map(
      (server) => [{ bindings: [BINDING], server }, 'server'] as const,
    ),
    [{ bindings: [{ ...BINDING, dnsmasq: 'a' }] }, 'bindings[0].dnsmasq'],
    [{ bindings: [{ ...BINDING, networks: undefined }] }, 'bindings[0].networks'],
    [{ bindings: [BINDING, { ...BINDING, bridge: 'br1', dnsmasq: '/var/lib/a/' }] }, 'bindings[1].dnsmasq'],
    [{ bindings: [BINDING, { ...BINDING, dnsmasq: '/var/lib/b' }] }, 'bindings[1].bridge'],
  ];

  const serverIn = (server: unknown) => checkSettings({ bindings: [BINDING], server }).server;

  it("an agent's settings can name several nodes, as a list or separated by commas", () => {
    const nodes = ['http://a/ipam', 'https://[::1]:8080'];
    for (const server of [nodes, nodes.join(), nodes.join(', ')]) assert.deepEqual(serverIn(server), nodes);
  });

  it("an agent does not split its server URL at a comma in the URL's path, but keeps it as one URL", () => {
    for (const server of ['http://a/', 'http://a/b,c', 'unix:/run/a,b']) assert.equal(serverIn(server), server);
  });

  it('invalid agent settings are refused with the name of the wrong setting', () => {
    for (const [settings, field] of WRONG) {
      assert.throws(
        () => checkSettings(settings),
        (error: Error) => error.message.startsWith(`${field} `),
      );
    }
    assert.throws(() => readSettings('/nonexistent/agent.json'), { code: 'usage' });
  });
});
