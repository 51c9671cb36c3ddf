import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { pageText } from '../support/page.ts';
import { breaksOf } from './breaks.ts';
import { readDifferences, unannounced } from './differences.ts';
import { readFixture } from './fixtures.ts';
import type { Formats } from './surface/formats.ts';

describe('deliberate breaks', () => {
  it('CHANGELOG.md names every break that differences.yaml accepts', () => {
    assert.deepEqual(unannounced(readDifferences(), pageText('CHANGELOG.md')), []);
  });

  it("only the changelog's newest section announces a break, even across a line end", () => {
    const changelog = '# Changelog\n\n## 3.0.0\n\n### Breaks\n\n- `--a` is\n  gone\n\n## 2.0.0\n\n- `--b` is gone\n';
    assert.deepEqual(unannounced({ '`--a` is gone': [], '`--b` is gone': [] }, changelog), ['`--b` is gone']);
  });

  it('the comparison accepts a listed break, and still reports the others', () => {
    const settings = { ...(readFixture('settings') as object), port: undefined, data: undefined };
    const differences = { 'The port is gone': ['settings > port is gone'] };
    assert.deepEqual(breaksOf('settings', settings, differences), ['settings > data is gone']);
  });

  it('the comparison reports a change of a released format even if it is listed', () => {
    const formats = readFixture('formats') as Formats;
    const files = { ...formats.files, 'setup.json': undefined };
    assert.deepEqual(breaksOf('formats', { ...formats, files }, { Anything: ['.*'] }), ['setup.json is gone']);
  });
});
