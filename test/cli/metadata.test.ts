import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { metadataIn } from '../../src/cli/flags/metadata.ts';
import { nicsOf } from '../../src/cli/flags/nic-flags.ts';
import { Input } from '../../src/cli/parse/input.ts';

const A = '00:50:56:00:00:0a';
const B = '00:50:56:00:00:0b';
const parse = (text: string) => metadataIn(new Input({ 'fixed-macs': text }, []));

describe('the flags for guests', () => {
  it('the flags for search domains, NTP servers, DHCP lease time, and network boot set the corresponding fields of a network', () => {
    const flags = {
      'search-domains': 'a.test,b.test',
      'ntp-servers': '10.1.0.3',
      'dhcp-lease-seconds': '600',
      'boot-server': '10.1.0.4',
      'boot-file': 'a,b.kpxe',
      'boot-file-uefi': 'ipxe.efi',
    };
    assert.deepEqual(metadataIn(new Input(flags, [])), {
      search_domains: ['a.test', 'b.test'],
      ntp_servers: ['10.1.0.3'],
      dhcp_lease_seconds: 600,
      boot_server: '10.1.0.4',
      boot_file: 'a,b.kpxe',
      boot_file_uefi: 'ipxe.efi',
    });
  });

  it("--nic with primary=NETWORK marks that network as the primary one among the NIC's networks", () => {
    const nics = nicsOf(new Input({ nic: 'eth0,network=lan,network=wan,primary=wan', only: true }, []));
    assert.deepEqual(nics, { nics: [{ name: 'eth0', networks: ['lan', 'wan'], primary_networks: ['wan'] }] });
  });
});

describe('the flags that take pairs', () => {
  it('the error for a wrong --labels or --routes gives an example that the flag accepts', () => {
    for (const flag of ['labels', 'routes']) {
      assert.throws(
        () => metadataIn(new Input({ [flag]: 'wrong' }, [])),
        ({ message }) => flag in metadataIn(new Input({ [flag]: /such as (\S+)/.exec(message)[1] }, [])),
      );
    }
  });
});

describe('--fixed-macs', () => {
  it("a network's --fixed-macs flag, which ties addresses to MACs, accepts a comma-separated list of IP=MAC pairs", () => {
    assert.deepEqual(parse(`10.1.0.5=${A},10.1.0.6=${B}`), { fixed_macs: { '10.1.0.5': A, '10.1.0.6': B } });
  });

  it("a network's --fixed-macs flag refuses a list of IP=MAC pairs that repeats an address or omits a MAC", () => {
    for (const text of [`10.1.0.5=${A},10.1.0.5=${B}`, '10.1.0.5']) {
      assert.throws(() => parse(text), { code: 'usage', message: /--fixed-macs must be a list of IP=MAC/ });
    }
  });
});
