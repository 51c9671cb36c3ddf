import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { missingTools } from '../support/programs/tools.ts';

const pathOf = (unit: string) => fileURLToPath(new URL(`../../config/${unit}.service`, import.meta.url));

function words(unit: string, key: string): string[] {
  const lines = readFileSync(pathOf(unit), 'utf8').matchAll(new RegExp(`^${key}=(.*)$`, 'gm'));
  return [...lines].flatMap(([, value = '']) => value.match(/\S+/g) ?? []);
}

// The tests of test/libvirt verify these units, and run them with their users and capabilities.
describe('the units of a hypervisor', { skip: missingTools({ 'systemd-analyze': 'systemd' }) }, () => {
  it('the systemd units are ready before VMs start, in the order service, agent, dnsmasq', () => {
    for (const unit of ['ippool', 'ippool-agent', 'ippool-dnsmasq@']) {
      for (const daemon of ['libvirtd.service', 'virtqemud.service', 'pve-guests.service', 'pve-ha-lrm.service']) {
        assert.ok(words(unit, 'Before').includes(daemon), unit);
      }
      assert.match(words(unit, 'Type').join(), /^(?:notify|forking)$/);
      assert.deepEqual(words(unit, 'WantedBy'), ['multi-user.target']);
    }
    assert.ok(words('ippool-agent', 'After').includes('ippool.service'));
    assert.ok(words('ippool-dnsmasq@', 'After').includes('ippool-agent.service'));
  });

  it('the systemd units of the agent and dnsmasq have no hard dependencies, so they keep running if another unit fails', () => {
    for (const unit of ['ippool-agent', 'ippool-dnsmasq@']) {
      for (const key of ['Requires', 'Requisite', 'BindsTo', 'PartOf']) assert.deepEqual(words(unit, key), []);
    }
  });

  it('systemd restarts the units without a limit, except after an exit that needs an operator', () => {
    for (const unit of ['ippool', 'ippool-agent', 'ippool-dnsmasq@']) {
      assert.deepEqual([words(unit, 'Restart'), words(unit, 'StartLimitIntervalSec')], [['on-failure'], ['0']]);
    }
    assert.deepEqual(words('ippool-agent', 'RestartPreventExitStatus'), words('ippool', 'RestartPreventExitStatus'));
  });

  it("only the agent's systemd unit may signal dnsmasq, so that the service's unit needs no privileges", () => {
    assert.deepEqual(words('ippool', 'DynamicUser'), ['yes']);
    assert.deepEqual(words('ippool', 'CapabilityBoundingSet'), []);
    assert.deepEqual(words('ippool', 'UMask'), ['0077']);
    assert.deepEqual(words('ippool-agent', 'CapabilityBoundingSet'), ['CAP_KILL']);
    assert.deepEqual(words('ippool-agent', 'StateDirectory'), ['ippool-agent', 'ippool-dnsmasq']);
    // In tenths: systemd-analyze calls an exposure below 5 "OK".
    execFileSync('systemd-analyze', [
      'security',
      '--threshold=30',
      '--offline=true',
      '--no-pager',
      pathOf('ippool-agent'),
    ]);
  });
});
