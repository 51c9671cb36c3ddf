import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { sized } from '../../../../support/size.ts';
import { runKillPoints } from '../kill-points.ts';
import { runRealizations } from '../realization-run.ts';
import { isChange, writableGoogle } from './writable.ts';

describe('Google Cloud, with a node that is killed at every point', () => {
  it('at whichever step ippool is killed, it creates and deletes each Google Cloud subnetwork exactly once, despite throttling', async (t) => {
    const site = await writableGoogle();
    t.after(site.close);
    const arrived: string[] = [];
    let changes = 0;
    const begin = () => {
      site.fake.intercept = (call) => {
        if (!isChange(call)) return undefined;
        if (++changes % 2 === 1) return 'throttled';
        arrived.push(`${call.permission.split('.')[2]!} ${call.path.split('/')[4] ?? ''}`);
        return undefined;
      };
    };
    const { cidrs } = await runKillPoints(site, { isThrottled: () => false, begin, killsBefore: sized(false, true) });
    assert.ok(cidrs.length > 4);
    const names = cidrs.map((cidr) => `w${cidr.split('.')[2]!}`);
    assert.deepEqual(
      arrived,
      names.flatMap((name) => ['create ', `update ${name}`, `update ${name}`, `delete ${name}`]),
    );
  });

  it("each network's Google Cloud subnet is created and deleted exactly once, although ippool is killed repeatedly", async (t) => {
    const site = await writableGoogle();
    t.after(site.close);
    const cidrs = await runRealizations(site, 2);
    assert.deepEqual(
      site.calls.filter(isChange).map(({ permission }) => permission.split('.')[2]),
      cidrs.flatMap(() => ['create', 'delete']),
    );
  });
});
