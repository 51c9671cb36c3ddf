import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { eventually } from '../../support/until.ts';
import { adviceIn } from './advice.ts';
import { type BusySite, startBusySite } from './site.ts';
import { SITUATIONS } from './situations.ts';

async function follow({ attempt, run, vrf }: BusySite, line: string): Promise<void> {
  const { code, stderr } = await attempt(line);
  // Advice omits the default VRF, because most sites have no other. The command then refuses to guess, and asks for it.
  if (vrf === 'default' && stderr.includes('ambiguous_vrf')) await run(`${line} --vrf default`);
  else assert.equal(code, 0, `${line}: ${stderr}`);
}

for (const [vrf, otherVrf] of [
  ['red', 'default'],
  ['default', 'red'],
] as const) {
  describe(`advice that releases, moves, or deletes, in the VRF ${vrf}`, () => {
    for (const { title, advice, make, values = {}, changes, members, confirmation } of SITUATIONS) {
      it(`if ${title}, the destructive command that ippool suggests fixes the problem and harms no other VM`, async (t) => {
        const site = await startBusySite(t, vrf, otherVrf, members);
        const readMessage = await make(site);
        await site.mirror();
        let lines: string[] = [];
        await eventually(async () => {
          const text = await readMessage();
          lines = advice.map((each) => adviceIn(text, each.split(': ')[1]!));
        });
        const before = await site.state();
        for (const line of lines) {
          await follow(
            site,
            line.replaceAll(/\b[A-Z]+\b/g, (word) => values[word] ?? word),
          );
        }
        if (confirmation) {
          assert.deepEqual(await site.state(), before);
          assert.ok((await readMessage()).includes(`add ${confirmation}`));
          await follow(site, `${lines.at(-1)} ${confirmation}`);
        }
        const after = await site.state();
        const changed = [...before.keys(), ...after.keys()].filter((key) => before.get(key) !== after.get(key));
        assert.deepEqual(new Set(changed), new Set(changes), `${lines.join(' && ')} has changed ${changed.join()}`);
        await eventually(async () => {
          const text = await readMessage();
          for (const line of lines) assert.ok(!text.includes(line), text);
        });
      });
    }
  });
}
