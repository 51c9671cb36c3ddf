import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { redaction } from '../../../src/base/process/redact.ts';

describe('the URL of a webhook in a log line', () => {
  const redacted = redaction();

  it('the path of a webhook is redacted, and its host is kept', () => {
    for (const [line, expected] of [
      ['/webhooks/https%3A%2F%2Fh%3A8443%2Fa%2Fb/failed', '/webhooks/https%3A%2F%2Fh%3A8443[redacted]/failed'],
      ['"/webhooks/http%3A%2F%2Fh%2Fa","next"', '"/webhooks/http%3A%2F%2Fh[redacted]","next"'],
      ['/webhooks/http%3A%2F%2F%2Fa 404', '/webhooks/http%3A%2F%2F[redacted] 404'],
    ]) {
      assert.equal(redacted(line), expected);
    }
  });

  it('an encoded slash outside the path of a webhook is kept', () => {
    for (const line of ['/networks/10.0.0.0%2F24', '/webhooks/https%3A%2F%2Fh', '/webhooks/https%3A%2F%2Fh/a%2Fb']) {
      assert.equal(redacted(line), line);
    }
  });
});
