import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { compiled } from '../../../../support/bundle.ts';
import { missingMachine } from '../../../../support/programs/machine.ts';
import { AS_AGENT, Lan } from './lan.ts';

async function sweeper(cidr: string): Promise<string> {
  return [AS_AGENT, process.execPath, ...(await compiled(join(import.meta.dirname, 'sweeper.ts'))), cidr].join(' ');
}

describe('a sweep', { skip: missingMachine(), concurrency: true }, () => {
  it("ippool sweep finds the devices of a /23, and keeps the kernel's neighbor table below half of its limit", async (t) => {
    const lan = await Lan.make(t, '10.9.0.1/23');
    await lan.plug('first', '02:00:00:00:00:0a', '10.9.0.2/23');
    await lan.plug('last', '02:00:00:00:00:0b', '10.9.1.254/23');
    await lan.run(
      'for n in $(seq 260); do echo neighbor add 10.8.$((n / 200)).$((n % 200)) lladdr 02:00:00:00:01:01 dev br0; done | ip -batch -',
    );
    await lan.machine.start(await sweeper('10.9.0.0/23'), 'sweep.log');
    await lan.machine.until('test -s sweep.log');
    const { answers, peak } = JSON.parse(await lan.run('cat sweep.log'));
    assert.deepEqual(answers, ['10.9.0.2 02:00:00:00:00:0a', '10.9.1.254 02:00:00:00:00:0b']);
    assert.ok(peak > 260 && peak < 512, `${peak} entries`);
  });

  it("a network sweep reports only devices that answer, and ignores stale entries in the kernel's neighbor table", async (t) => {
    const lan = await Lan.make(t, '10.9.0.1/28');
    await lan.plug('printer', '02:00:00:00:00:0a', '10.9.0.2/28');
    await lan.run('for n in 2 3; do ip neighbor add 10.9.0.$n lladdr 02:00:00:00:01:0$n dev br0 nud stale; done');
    assert.deepEqual(JSON.parse(await lan.run(await sweeper('10.9.0.0/28'))).answers, ['10.9.0.2 02:00:00:00:00:0a']);
  });

  it('a scan for devices (ippool sweep) refuses a subnet that is larger than a /16, or in which the host has no address', async (t) => {
    const { machine } = await Lan.make(t, '10.9.0.1/24');
    assert.match((await machine.run(await sweeper('10.0.0.0/8'))).stderr, /no larger than a \/16/);
    assert.match((await machine.run(await sweeper('10.7.0.0/24'))).stderr, /give this host an address/);
  });
});
