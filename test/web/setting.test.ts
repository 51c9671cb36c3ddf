import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { POOL_SETTINGS } from '../../src/web/settings/network-settings.ts';
import { creationBodyOf, fieldProblemOf, textsOf } from '../../src/web/settings/setting.ts';

describe('a duration in a form', () => {
  it('a field takes every duration that the command line takes, and a bare number has the unit of the field', () => {
    const ttl = { name: 'ttl', label: 'Lease', kind: 'duration', unit: 3600 } as const;
    assert.deepEqual(
      ['1h30m', '2w', '0.5'].map((text) => creationBodyOf([ttl], { ttl: text }).ttl),
      [5400, 1_209_600, 1800],
    );
  });
});

describe('a number in a form', () => {
  const quota = { name: 'max_addresses', label: 'Quota', kind: 'number' } as const;

  it('a whole number is refused if it has anything but digits', () => {
    for (const text of ['', '0', ' 500 ']) assert.equal(fieldProblemOf(quota, text), undefined, text);
    for (const text of ['ten', '1.000', '1,000', '-1', '1e3', '0x10', 'Infinity']) {
      assert.match(fieldProblemOf(quota, text) ?? '', /whole number/, text);
    }
  });

  it("a pool's share may have a fraction", () => {
    const share = POOL_SETTINGS.find(({ name }) => name === 'share');
    assert.ok(share);
    assert.equal(fieldProblemOf(share, '12.5'), undefined);
    assert.match(fieldProblemOf(share, '12,5') ?? '', /such as 12\.5/);
  });
});

describe('a list in a form', () => {
  const labels = { name: 'labels', label: 'Labels', kind: 'labels' } as const;
  const labelsOf = (text: string) => creationBodyOf([labels], { labels: text }).labels;

  it('labels may be typed as the pages show them, and a comma that begins no label belongs to its value', () => {
    assert.deepEqual(labelsOf('floor=2, owner=it'), { floor: '2', owner: 'it' });
    assert.deepEqual(labelsOf('floor=2,owner=it\nrooms=1, 2'), { floor: '2', owner: 'it', rooms: '1, 2' });
  });

  it('a form returns each stored label unchanged, even one that looks like two', () => {
    const stored = { dn: 'cn=a,ou=b', quoted: '"a"', both: '"a, b=c"', rooms: '1, 2' };
    assert.deepEqual(labelsOf(textsOf([labels], { labels: stored }).labels ?? ''), stored);
  });

  it('routes may be separated by commas, and a range may give only the last octet of its end', () => {
    const settings = [
      { name: 'routes', label: 'Routes', kind: 'routes' },
      { name: 'excluded', label: 'Excluded', kind: 'ranges' },
    ] as const;
    const texts = {
      routes: '10.1.0.0/16 via 10.0.0.1, 10.2.0.0/16 via 10.0.0.2',
      excluded: '10.0.0.5, 10.0.0.240-245',
    };
    assert.deepEqual(creationBodyOf(settings, texts), {
      routes: [
        { to: '10.1.0.0/16', via: '10.0.0.1' },
        { to: '10.2.0.0/16', via: '10.0.0.2' },
      ],
      excluded: ['10.0.0.5', '10.0.0.240-10.0.0.245'],
    });
  });
});
