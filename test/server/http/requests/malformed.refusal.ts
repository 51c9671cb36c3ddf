import assert from 'node:assert/strict';
import type { ErrorBody } from '../../../../src/api/schema.ts';
import type { RawResponse } from '../../../support/raw.ts';
import type { Row } from '../../../support/requests.ts';

/** Checks that a response is the error that a row of a table of malformed requests expects. */
export function assertRefused(answer: RawResponse, [, , status, code, field]: Row): void {
  assert.equal(answer.status, status, answer.text.slice(0, 500));
  assert.equal(answer.headers.get('content-type'), 'application/json; charset=utf-8');
  const body = JSON.parse(answer.body) as ErrorBody;
  assert.equal(body.code, code);
  assert.equal(body.status, status);
  assert.equal(body.details.field, field);
  assert.equal(body.request_id, answer.headers.get('x-request-id'));
  assert.ok(answer.body.length < 1000, 'an answer does not repeat what was sent');
}
