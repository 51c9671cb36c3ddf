import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { Machine } from '../../../../support/programs/machine.ts';

/** Runs a command with the capabilities that the agent's unit grants. */
export const AS_AGENT = 'setpriv --bounding-set=-all,+kill --no-new-privs';

/** A host with the bridge br0, and devices that are plugged into it. Each is a network namespace. */
export class Lan {
  readonly machine: Machine;

  private constructor(machine: Machine) {
    this.machine = machine;
  }

  /** @param address of the host, with its prefix length */
  static async make(t: TestContext, address: string): Promise<Lan> {
    const lan = new Lan(await Machine.make());
    t.after(() => lan.machine.stop());
    await lan.run(`
      mount -t tmpfs none /run
      ip link add br0 address 02:00:00:00:00:01 type bridge
      ip address add ${address} dev br0
      ip link set br0 up`);
    return lan;
  }

  /** Runs shell commands that must succeed, and returns their output. */
  async run(script: string): Promise<string> {
    const { code, stdout, stderr } = await this.machine.run(`set -e\n${script}`);
    assert.equal(code, 0, stdout + stderr);
    return stdout;
  }

  async plug(name: string, mac: string, address: string): Promise<void> {
    await this.run(`
      ip netns add ${name}
      ip link add name ${name} type veth peer name eth0 address ${mac} netns ${name}
      ip link set dev ${name} master br0 up
      ip -n ${name} address add ${address} dev eth0
      ip -n ${name} link set eth0 up`);
    await this.machine.until(
      `bridge link show dev ${name} | grep -q forwarding && ip link show br0 | grep -q 'state UP'`,
    );
  }
}
