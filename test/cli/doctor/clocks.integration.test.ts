import assert from 'node:assert/strict';
import { join } from 'node:path';
import { it } from 'node:test';
import { HOUR_MS } from '../../../src/base/time-units.ts';
import { checkDatabase } from '../../../src/cli/doctor/database.ts';
import { loadConfig } from '../../../src/config/load.ts';
import { serveFlags } from '../../../src/cli/flags/serve-flags.ts';
import { missingEtcd } from '../../support/programs/etcd-binary.ts';
import { OwnMembers } from '../../support/programs/own-members.ts';
import { eventually } from '../../support/until.ts';

const skip = missingEtcd();

it('doctor compares only the clocks of other nodes, and none while its node is cut off', { skip }, async (t) => {
  const nodes = await OwnMembers.prepare(2);
  t.after(() => nodes.remove());
  await nodes.startAll();
  const { config: file, ...settings } = serveFlags(
    { cluster: true, config: join(nodes.dataDir(1), 'cluster.json') },
    {},
  );
  const config = loadConfig(settings, file, {});
  const findings = async () =>
    (await checkDatabase(config, () => Date.now() + HOUR_MS)).map(({ what }) => what).join('\n');

  await eventually(async () => assert.match(await findings(), /the clock of 2 differs/));
  assert.doesNotMatch(await findings(), /the clock of 1/);
  await nodes.kill(2);
  await eventually(async () => assert.match(await findings(), /has no leader/));
  assert.doesNotMatch(await findings(), /the clock of/);
});
