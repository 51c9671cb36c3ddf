// Upgrades the nodes that run their own etcd members without certificates.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { previousRelease } from '../support/programs/releases.ts';
import { missingSeparateNodes, SeparateNodes } from '../support/programs/separate-nodes.ts';
import { missingProgram } from '../support/programs/tools.ts';

const IDS = [1, 2, 3];

it(
  "a cluster from go-ipam's commands upgrades one node at a time, and admits only its members all the while",
  { skip: missingSeparateNodes() || missingProgram(previousRelease) },
  async (t) => {
    const nodes = await SeparateNodes.make();
    t.after(() => nodes.machine.stop());
    const released = previousRelease('dist/main.js');
    const addresses: string[] = [];

    const allocateOn = async (ids: readonly number[]) => {
      for (const id of ids) {
        const response = await nodes.call(id, 'POST', '/ip/allocate', { vm_id: `vm-${addresses.length}` });
        addresses.push(JSON.parse(response).ip);
      }
    };
    const replace = async (id: number, main?: string) => {
      await nodes.stop(id, 'TERM');
      await allocateOn(IDS.filter((other) => other !== id));
      await nodes.start(id, main);
      await allocateOn(IDS);
      assert.equal(await nodes.keysFor('stranger', id), '');
      const askForMembers = `curl --silent --output /dev/null --write-out '%{http_code}' http://${nodes.addressOf(id)}/members`;
      assert.equal((await nodes.on('stranger', askForMembers)).stdout, '401');
    };

    await nodes.found(released);
    await replace(1);
    await replace(2);
    // The last node of the previous release restarts while both others are upgraded.
    await replace(3, released);
    await replace(3);

    assert.equal(new Set(addresses).size, addresses.length);
  },
);
