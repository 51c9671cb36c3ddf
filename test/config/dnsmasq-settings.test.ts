import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { loadConfig, type Raw } from '../../src/config/load.ts';

describe('the setting dnsmasq', () => {
  it('the server writes dnsmasq files only if it is configured to, and by default writes them for the default VRF', () => {
    assert.equal(loadConfig({}, undefined, {}).dnsmasq, undefined);
    assert.deepEqual(loadConfig({}, undefined, { IPPOOL_DNSMASQ: 'dir' }).dnsmasq, { dir: 'dir', vrf: 'default' });
  });

  const REFUSED: readonly [Raw, RegExp][] = [
    [{ dnsmasq: 'dir', memory: true }, /cannot be used with --memory/],
    [{ dnsmasq: 'dir', etcd: 'http://127.0.0.1:2379' }, /cannot be used in cluster mode/],
    [{ dnsmasq: 'dir', postgres: 'postgresql://ippool@127.0.0.1/ippool' }, /cannot be used in cluster mode/],
    [{ 'dnsmasq-vrf': 'blue' }, /no effect without --dnsmasq/],
    [{ dnsmasq: 'a\nb' }, /must be a folder/],
  ];
  for (const [flags, message] of REFUSED) {
    it(`loadConfig refuses the invalid dnsmasq settings ${JSON.stringify(flags)}`, () => {
      assert.throws(() => loadConfig(flags, undefined, {}), { code: 'usage', message });
    });
  }
});
