import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Device } from '../../../../../src/api/schemas/sightings.ts';
import { Ledger } from '../../../../../src/features/hypervisors/agent/wire/ledger.ts';

const PRINTER = { vrf: 'default', ip: '10.9.0.2', mac: '02:00:00:00:00:0a' };

/** Plays rounds of 30 s, in each of which the printer's entry has an age or is missing. Returns what each round did. */
function play(ages: readonly (number | undefined)[], check: readonly Device[] = [], isTrusted = false): string[] {
  const ledger = new Ledger();
  return ages.map((age, round) => {
    const now = round * 30_000;
    const evidence = age === undefined ? [] : [{ ...PRINTER, source: 'neighbor' as const, age, isTrusted }];
    const news = ledger.news({ evidence, guests: [] }, now);
    ledger.reported(news, round === 0 ? check : [], now);
    const probed = ledger.toProbe({ evidence, guests: [] }, now);
    ledger.probed(probed, now);
    return Object.entries({ ...news, probed })
      .flatMap(([name, list]) => list.map(() => name))
      .join(' ');
  });
}

describe('the ledger of an observer', () => {
  it('while the agent keeps seeing a device on the network, it reports the device every 15 minutes', () => {
    assert.deepEqual(
      play(Array(61).fill(1)).flatMap((did, round) => (did === '' ? [] : round)),
      [0, 30, 60],
    );
  });

  it("if a device's ARP entry is stale, the agent probes the device once instead of reporting it as present", () => {
    assert.deepEqual(play([5000, 5030, 20]), ['probed', '', 'seen']);
  });

  it("the agent considers a probed LAN device present only if the kernel's neighbor entry was confirmed after the probe", () => {
    assert.deepEqual(play([10, 40, 25], [PRINTER]), ['seen probed', 'probed', 'seen']);
  });

  it('the agent reports a LAN device as gone after half an hour of silence, and as present when the device returns', () => {
    assert.deepEqual(play([10, ...Array(60), 1], [PRINTER]), [
      'seen probed',
      ...Array(59).fill('probed'),
      'gone',
      'seen',
    ]);
  });

  it('after a device disappears from the LAN, the agent probes it every five minutes for a day', () => {
    const sinceGone = play([10, ...Array(3100)], [PRINTER]).slice(60);
    assert.deepEqual(
      sinceGone.flatMap((did, round) => (did === 'probed' ? round : [])),
      Array.from({ length: 287 }, (_, at) => 10 * (at + 1)),
    );
  });

  it('the agent remembers only the last 1,024 devices that have disappeared from the network', () => {
    const ledger = new Ledger();
    const survey = { evidence: [], guests: [] };
    const gone = Array.from({ length: 1030 }, (_, at) => ({ ...PRINTER, ip: `fd00::1:${at}` }));
    ledger.reported({ seen: [], gone, guests: [] }, [], 0);
    ledger.news(survey, 300_000);
    assert.equal(ledger.toProbe(survey, 300_000)[0], gone[6]);
  });

  it("the agent does not report a silent LAN device as gone if the kernel never actually sent the agent's probes", () => {
    const ages = Array.from({ length: 62 }, (_, round) => 10 + 30 * round);
    assert.deepEqual(play(ages, [PRINTER], true).slice(60), ['probed', 'probed']);
  });
});
