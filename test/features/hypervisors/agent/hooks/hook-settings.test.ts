import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import {
  hookSettings,
  installedHookSettings,
  matchesHookSettings,
} from '../../../../../src/features/hypervisors/agent/hooks/hook-settings.ts';

const settingsOf = (...names: string[]) => ({
  socket: '/run/agent.sock',
  bindings: names.map((name) => ({ libvirt_network: name, dnsmasq: '/var/lib/dnsmasq' })),
});

describe('an installed hook.conf', () => {
  it("the libvirt hook's settings file is considered up to date if only its header comment differs from the generated file", () => {
    const text = hookSettings(settingsOf('lan')).replace(/^#.*/, '# Settings of the libvirt hook.');
    assert.equal(matchesHookSettings(text, settingsOf('lan')), true);
  });

  it("regenerating the libvirt hook's settings file keeps an IPPOOL_HOOK_WAIT timeout that an operator has added", () => {
    const text = `${hookSettings(settingsOf('lan'))}IPPOOL_HOOK_WAIT=30\n`;
    assert.equal(matchesHookSettings(text, settingsOf('lan')), true);
    assert.match(hookSettings(settingsOf('dmz'), text), /'dmz'\n.*\nIPPOOL_HOOK_WAIT=30\n$/);
  });

  it("regenerating the libvirt hook's settings file keeps an operator's IPPOOL_HOOK_WAIT timeout if the file has CRLF line endings", () => {
    const installed = installedHookSettings(
      fileURLToPath(new URL('../../../../importer/formats/fixtures/13-hook-crlf.conf', import.meta.url)),
    );
    assert.match(installed, /^IPPOOL_HOOK_SOCKET=[^\r]*$/);
    assert.match(hookSettings(settingsOf('lan'), installed), /\nIPPOOL_HOOK_WAIT=0\n$/);
  });

  it('hook.conf is detected as outdated if a network name in it has changed, even a name that begins with #', () => {
    const text = hookSettings(settingsOf('lan', '#1', 'dmz'));
    assert.equal(matchesHookSettings(text, settingsOf('lan', '#2', 'dmz')), false);
  });
});

// Each hook is installed as a single file, so they cannot share these functions.
describe('the hooks of libvirt and Proxmox', () => {
  for (const name of ['decode_settings', 'load_settings', 'end_permits', 'note', 'withdraw_temporary', 'permit']) {
    it(`the hook scripts for libvirt and Proxmox have identical copies of the shell function ${name}`, () => {
      const [libvirt, proxmox] = ['libvirt/hook.sh', 'proxmox/hookscript.sh'].map((file) => {
        const script = readFileSync(new URL(`../../../../../config/${file}`, import.meta.url), 'utf8');
        return new RegExp(String.raw`^${name}\(\) \{$.*?^\}`, 'ms').exec(script)?.[0];
      });
      assert.ok(libvirt);
      assert.equal(proxmox, libvirt);
    });
  }
});
