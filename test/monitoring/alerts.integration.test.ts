import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { missingPrometheus, promtool } from '../support/programs/prometheus.ts';

const TESTS = fileURLToPath(new URL('alerts.yaml', import.meta.url));

describe('the alerts in Prometheus', { skip: missingPrometheus() }, () => {
  it('each Prometheus alert fires for its own cause, and for no other', () => {
    const { status, text } = promtool(['test', 'rules', TESTS]);
    assert.equal(status, 0, text);
  });
});
