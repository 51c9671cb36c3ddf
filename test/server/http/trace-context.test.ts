import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseTraceparent } from '../../../src/server/http/trace-context.ts';

const TRACE = '4bf92f3577b34da6a3ce929d0e0e4736';
const PARENT = '00f067aa0ba902b7';

describe('traceparent', () => {
  const table: readonly (readonly [header: string | undefined, isSampled: boolean | undefined])[] = [
    [`00-${TRACE}-${PARENT}-01`, true],
    [`00-${TRACE}-${PARENT}-00`, false],
    [`cc-${TRACE}-${PARENT}-03`, true],
    [`cc-${TRACE}-${PARENT}-01-later`, true],
    [undefined, undefined],
    ['', undefined],
    [`00-${TRACE}-${PARENT}-01-later`, undefined],
    [`cc-${TRACE}-${PARENT}-01later`, undefined],
    [`ff-${TRACE}-${PARENT}-01`, undefined],
    [`00-${'0'.repeat(32)}-${PARENT}-01`, undefined],
    [`00-${TRACE}-${'0'.repeat(16)}-01`, undefined],
    [`00-${TRACE.toUpperCase()}-${PARENT}-01`, undefined],
    [`00-${TRACE}-${PARENT}`, undefined],
    [`00-${TRACE}-${PARENT}-01\n`, undefined],
  ];
  for (const [header, isSampled] of table) {
    it(`the tracing header parser returns trace IDs only if this traceparent value is valid: ${JSON.stringify(header ?? null)}`, () => {
      const expected = isSampled === undefined ? undefined : { trace: TRACE, parent: PARENT, isSampled };
      assert.deepEqual(parseTraceparent(header), expected);
    });
  }
});
