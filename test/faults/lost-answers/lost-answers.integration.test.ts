import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { describe, it } from 'node:test';
import { invite } from '../../../src/cli/setup/server/join/invite.ts';
import { Client } from '../../../src/client/client.ts';
import { nodeFolder } from '../../support/invitations.ts';
import { MAIN } from '../../support/server.ts';
import { IS_FULL_SIZE } from '../../support/size.ts';
import { changeOf, ROOT, siteFor, startCommandSite } from './command-site.ts';
import { COMMAND_CASES } from './commands.ts';
import { clusterOf } from './preparations.ts';
import { LossyProxy } from './proxy.ts';
import { type Change, survivesLosses } from './trial.ts';

const CHANGES: readonly Change[] = [...COMMAND_CASES.map(changeOf)];

describe('a change whose answer or second request is lost, and that is then repeated', () => {
  for (const change of CHANGES.filter(({ isQuick }) => isQuick === true || IS_FULL_SIZE)) {
    it(`${change.name} ends as an undisturbed run does, and is never half done`, () => survivesLosses(change));
  }

  // The command itself runs only as root on a node, so this calls the part that talks to the service.
  it('ippool cluster invite leaves one invitation, whose secret works', async (t) => {
    const { dir, keyFiles } = await nodeFolder(t);
    await survivesLosses({
      name: 'ippool cluster invite',
      start: () => startCommandSite({ line: '', options: () => ({ ...clusterOf(), keyFiles }) }),
      open: (server, site) => {
        const client = new Client({ server, token: ROOT });
        const { mock } = t.mock.method(client.cluster, 'invite');
        const send = () => invite(client, join(dir, 'tls'), 'hv4').then(Boolean, () => false);
        const verify = async () => {
          const made = await mock.calls.at(-1)?.result;
          await new Client({ server: site.url, token: made?.secret }).cluster.status();
        };
        return { send, verify };
      },
    });
  });
});

describe('a command that the user interrupts before its answer arrives', () => {
  it('token rotate prints the secret that works', async (t) => {
    const site = await siteFor(t, {});
    const proxy = new LossyProxy(site.url, async () => {
      child.kill('SIGINT');
      await ended;
    });
    t.after(() => proxy.stop());

    const env = { IPPOOL_SERVER: await proxy.start(), IPPOOL_TOKEN: ROOT };
    const child = spawn(process.execPath, [MAIN, 'token', 'rotate', 'root'], { env });
    const ended = once(child, 'exit');
    const secret = (await text(child.stdout)).trim();

    assert.deepEqual(await ended, [null, 'SIGINT']);
    assert.equal((await new Client({ server: site.url, token: secret }).tokens.list()).length, 2);
  });
});
