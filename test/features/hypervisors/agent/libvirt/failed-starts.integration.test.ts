// Starts that fail after the hook has agreed. libvirt sends no event for them.
import assert from 'node:assert/strict';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { STATE_FILES } from '../../../../../src/features/hypervisors/agent/state-folder.ts';
import { until } from '../../../../support/until.ts';
import { startLan } from '../service.ts';
import { LibvirtHost, xmlOf } from './stand-in.ts';
import { uuidOf } from './xml.ts';

const IP = '10.9.0.2';
const UNKNOWN = /only if it is known to have run here last/;

/** `vm1` runs at {@link IP}. */
async function start(t: TestContext): Promise<LibvirtHost> {
  const { url, tokenOf } = await startLan(t);
  const host = await new LibvirtHost(t, 'hv1', url, await tokenOf('hv1')).startAgent();
  await host.start(1);
  await host.reconciled();
  return host;
}

/** After a power cut, the agent is up, but has neither the service nor libvirt's events. */
async function startAfterPowerCut(t: TestContext): Promise<LibvirtHost> {
  const host = await start(t);
  await host.stopAgent();
  host.stopLibvirtd();
  host.bootId = 'second';
  host.domain(1).state = 'unknown';
  return host.startAgent('unreachable');
}

describe('a failed start', () => {
  it('a VM whose autostart has failed starts without the service, before and after the agent follows libvirt', async (t) => {
    const host = await startAfterPowerCut(t);
    await host.failToStart(1);
    await host.failToStart(1);
    host.startLibvirtd();
    await host.reconciled();
    assert.equal(await host.start(1), IP);
  });

  it('a VM needs the service if its guest has run and stopped while the agent was not following libvirt', async (t) => {
    const host = await startAfterPowerCut(t);
    await host.start(1);
    await host.stop(1, 'Destroyed', 'migrated');
    await assert.rejects(host.start(1), UNKNOWN);
  });

  it('a failed start does not hide that the agent has missed the stop of an earlier guest', async (t) => {
    const host = await startAfterPowerCut(t);
    await host.start(1);
    const missed = join(host.hv.settings.state_dir, STATE_FILES.stopped);
    mkdirSync(missed, { recursive: true });
    writeFileSync(join(missed, uuidOf(1)), '');
    await host.endFailedStart(1);
    await assert.rejects(host.start(1), UNKNOWN);
  });

  it('an agent without a cache notices by itself that no guest runs if libvirt fails between the hooks restore and prepare', async (t) => {
    const host = await start(t);
    await host.managedSave(1);
    await host.stopAgent();
    rmSync(host.hv.settings.state_dir, { recursive: true });
    host.stopLibvirtd();
    await host.startAgent();
    // The agent waits 30 s for `prepare`, and compares all domains once a minute.
    const { setTimeout } = globalThis;
    t.mock.method(globalThis, 'setTimeout', (run, ms, ...rest) => setTimeout(run, ms === 30_000 ? 3000 : ms, ...rest));
    await host.hook('restore', xmlOf(1));
    t.mock.restoreAll();
    host.startLibvirtd();
    const state = () => host.hv.agent.vms.get(uuidOf(1))?.state;
    assert.equal(state(), 'running');
    await until(() => state() === 'stopped', { limitMs: 45_000 });
  });
});
