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

  it('dnsmasq can still be restarted after an operator has added a servers-file option of their own while it was running', () =>
    assertStartsAfter('echo servers-file=/dev/null >> own.conf'));

  it("dnsmasq with an operator's own servers-file option still starts after ippool has recreated its configuration file", () =>
    assertStartsAfter(`rm ${CONFIG}`));

  it("a stopped dnsmasq that has the operator's own servers-file option still starts after ippool updates an old configuration file", async () => {
    await host.machine.until(`! kill $(cat ${DIR}/pid)`);
    await assertStartsAfter(`sed -i '/tags.conf/d; /servers-file/d; /dhcp-range/d' ${CONFIG}`);
    await host.run(DNSMASQ);
  });
});
