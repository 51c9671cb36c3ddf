// dnsmasq refuses a second `servers-file`. The tests build on each other.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Host, missingHost } from './host.ts';

const DIR = '/var/lib/dnsmasq';
const CONFIG = `${DIR}/ippool.conf`;
const SERVE = `ippool serve --network 10.88.0.0/24 --data data --dnsmasq ${DIR}`;
const DNSMASQ = 'dnsmasq --conf-file=$PWD/own.conf --interface=br0 --except-interface=lo --bind-dynamic';

describe('a dnsmasq with a servers-file of its own', { skip: missingHost() }, () => {
  let host: Host;

  async function assertStartsAfter(command: string): Promise<void> {
    await host.crash();
    await host.run(command);
    await host.serve(SERVE);
    await host.machine.until(`grep tags.conf ${CONFIG}`);
    assert.match(await host.run(`${DNSMASQ} --test 2>&1`), /syntax check OK/);
  }

  before(async () => {
    host = await Host.make();
    await host.run('ip link add br0 up type bridge; ip address add 10.88.0.1/24 dev br0');
    await host.serve(SERVE);
    await host.run(`grep ^servers-file ${CONFIG}; echo conf-file=${CONFIG} > own.conf; ${DNSMASQ}`);
  });
  after(() => host.machine.stop());

  it("ippool's configuration does not keep dnsmasq from restarting after an operator adds their own servers-file option", () =>
    assertStartsAfter('echo servers-file=/dev/null >> own.conf'));

  it("if an operator has set dnsmasq's servers-file option, dnsmasq still starts after ippool recreates a deleted ippool.conf", () =>
    assertStartsAfter(`rm ${CONFIG}`));

  it("if an operator has set dnsmasq's servers-file option, a stopped dnsmasq still starts after ippool updates an outdated ippool.conf", async () => {
    await host.machine.until(`! kill $(cat ${DIR}/pid)`);
    await assertStartsAfter(`sed -i '/tags.conf/d; /servers-file/d; /dhcp-range/d' ${CONFIG}`);
    await host.run(DNSMASQ);
  });
});
