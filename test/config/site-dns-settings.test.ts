import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { loadConfig, type Raw } from '../../src/config/load.ts';

const ALL = {
  'dns-server': 'ns1.test',
  'dns-key-file': 'key',
  'dns-zones': 'VM.test., vm.test,10.in-addr.arpa',
  'dns-owner': 'a',
};
const settingsOf = (flags: Raw) => loadConfig(flags, undefined, {}).siteDns;

describe('the settings of a DNS server', () => {
  it('updates to an external DNS server are off unless configured, and default to port 53 and the default VRF', () => {
    assert.equal(settingsOf({}), undefined);
    const zones = ['vm.test', '10.in-addr.arpa'];
    assert.deepEqual(settingsOf(ALL), {
      host: 'ns1.test',
      port: 53,
      keyFile: 'key',
      zones,
      owner: 'a',
      vrf: 'default',
    });
  });

  it("the server's --dns-server flag accepts an IPv4 or IPv6 address with an optional port", () => {
    const read = ['10.0.0.1:54', 'fd00::53', '[fd00::1]:54'].map((text) => settingsOf({ ...ALL, 'dns-server': text }));
    assert.deepEqual(
      read.map((each) => `${each?.host} ${each?.port}`),
      ['10.0.0.1 54', 'fd00::53 53', 'fd00::1 54'],
    );
  });

  const REFUSED: readonly [Raw, RegExp][] = [
    [{ 'dns-server': 'ns1' }, /also need --dns-key-file FILE, --dns-zones ZONES, --dns-owner NAME/],
    [{ 'dns-vrf': 'blue' }, /also need --dns-server/],
    [{ ...ALL, 'dns-server': 'dns://ns1' }, /must be a host/],
    [{ ...ALL, 'dns-server': 'ns1:65536' }, /must be a host/],
    [{ ...ALL, 'dns-zones': '10.0.0.0/24' }, /must be zone names/],
    [{ ...ALL, 'dns-owner': 'a b' }, /must be 1 to 63/],
  ];
  for (const [flags, message] of REFUSED) {
    it(`loadConfig refuses the invalid settings for DNS updates ${JSON.stringify(flags)}`, () => {
      assert.throws(() => settingsOf(flags), { code: 'usage', message });
    });
  }
});
