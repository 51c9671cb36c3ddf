import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { missingEtcd } from '../support/programs/etcd-binary.ts';
import { breaksOf } from './breaks.ts';
import { metricsOf } from './surface/metrics.ts';

describe('queries written against the previous release keep working', { skip: missingEtcd() }, () => {
  let current: Awaited<ReturnType<typeof metricsOf>>;
  before(async () => {
    current = await metricsOf(fileURLToPath(new URL('../..', import.meta.url)));
  });

  it('every metric has a sample in the scrapes that are compared, so the next release records its labels', () => {
    const withoutSample = Object.keys(current).filter((name) => !current[name]?.labels);
    assert.deepEqual(withoutSample, []);
  });

  it('the metrics still have the names, types, and labels that are recorded in metrics.yaml', () => {
    assert.deepEqual(breaksOf('metrics', current), []);
  });
});
