import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { describe, it, type TestContext } from 'node:test';
import { Watcher } from '../../../../../src/features/hypervisors/agent/libvirt/watcher.ts';
import { isPending } from '../../../../support/service.ts';

/** A running watcher whose libvirt does only what the test emits. */
function start(t: TestContext, isActive: Promise<boolean>) {
  t.mock.timers.enable({ apis: ['setTimeout', 'setInterval'] });
  const libvirt = new EventEmitter();
  const watcher = new Watcher({
    reconciler: { pass: () => once(libvirt, 'listed').then(() => ({ skipped: [], problems: [] })) },
    stops: { setWatching: () => undefined, catchUp: () => undefined },
    follow: ({ connected }) => once(libvirt.on('connected', connected), 'refused').then(String),
    warn: () => undefined,
  });
  void watcher.run(new AbortController().signal);
  return { libvirt, watcher, started: watcher.started(() => isActive) };
}

describe('a starting agent', () => {
  it("an agent finishes its startup only after it has connected to a running libvirt and compared its VMs with libvirt's", async (t) => {
    const { libvirt, watcher, started } = start(t, Promise.resolve(true));
    for (const step of ['connected', 'listed']) {
      assert.equal(await isPending(started), true, step);
      libvirt.emit(step);
    }
    assert.equal(await isPending(started), false);
    assert.deepEqual(watcher.status, { watching: true, passes: 1, error: null });
  });

  it('the agent finishes its startup without waiting for libvirt if libvirt is not running yet', async (t) => {
    assert.equal(await isPending(start(t, Promise.resolve(false)).started), false);
  });

  it('the agent finishes its startup without further waiting if libvirt refuses the connection', async (t) => {
    const { libvirt, started } = start(t, Promise.resolve(true));
    libvirt.emit('refused');
    assert.equal(await isPending(started), false);
  });

  for (const [name, isActive] of Object.entries({
    libvirt: Promise.resolve(true),
    systemctl: new Promise(() => undefined),
  })) {
    it(`an agent finishes its startup after five seconds if ${name} hangs`, async (t) => {
      const { started } = start(t, isActive);
      assert.equal(await isPending(started), true);
      t.mock.timers.tick(5000);
      assert.equal(await isPending(started), false);
    });
  }
});
