import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ROLES } from '../../../../../src/core/access/roles.ts';
import { ROLES_BY_PERMISSION } from '../../../../../src/core/access/permissions.ts';
import { OPERATIONS_BY_ID } from '../../../../../src/api/endpoints.ts';
import { PROPOSAL_OPERATIONS } from '../../../../../src/api/operations/proposals.ts';
import { listEndpoints } from '../../../../../src/api/endpoints.ts';
import { SCOPE } from '../../../../support/service.ts';
import { type Caller, keyOf, startReviewSite } from './site.ts';

const READERS = 'viewer approver allocator operator admin';
const tagging = { kind: 'tag_subnet', observation: keyOf('s2'), tags: { a: 'b' }, dry_run: false };

/** Who succeeds with each operation, written down apart from the rules, and a valid body. */
const EXPECTED: Readonly<Record<string, readonly [roles: string, body?: object]>> = {
  'GET /api/v1/proposals': [READERS],
  'POST /api/v1/proposals': ['operator admin', tagging],
  'GET /api/v1/proposals/{proposal}': [READERS],
  'POST /api/v1/proposals/{proposal}/approve': ['approver admin'],
  'POST /api/v1/proposals/{proposal}/reject': ['approver admin'],
  'POST /api/v1/proposals/{proposal}/withdraw': ['operator admin'],
  'POST /api/v1/proposals/{proposal}/comments': ['approver operator admin', { text: 'why?' }],
  'GET /api/v1/policies': [READERS],
  'POST /api/v1/policies': ['admin', { name: 'other', approvals: 'two' }],
  'DELETE /api/v1/policies/{policy}': ['admin'],
};

describe('the roles, over the operations of proposals and policies', () => {
  it('the test table of permitted roles lists every API operation on proposals and approval policies', () => {
    assert.deepEqual(
      listEndpoints(PROPOSAL_OPERATIONS).map(({ id }) => id),
      Object.keys(EXPECTED),
    );
  });

  for (const [operation, [roles, body]] of Object.entries(EXPECTED)) {
    it(`${operation} is allowed only for the roles [${roles}], and never for a token limited to a tenant or to networks`, async () => {
      const { admin, person, token, send, ok, propose, setPolicy, proposalTable } = await startReviewSite();
      const permitted = roles.split(' ');
      const check = async (name: string, caller: Caller, isPermitted: boolean) => {
        await setPolicy({ name: 'careful', approvals: 'two' });
        const [method = '', path = ''] = operation.replace('/api/v1', '').split(' ');
        const call = `${method.toLowerCase()} ${path.replace('{proposal}', await propose()).replace('{policy}', 'careful')}`;
        const before = proposalTable.snapshot();
        const response = await send(caller, call, body);
        assert.equal(response.ok ? 'ok' : response.status, isPermitted ? 'ok' : 403, `${name}: ${response.text}`);
        if (!isPermitted) assert.deepEqual(proposalTable.snapshot(), before, name);
      };
      for (const role of ROLES) await check(role, await person(role, role), permitted.includes(role));
      const isEither = permitted.includes('operator') || permitted.includes('approver');
      await check('both', await person('both', 'operator approver'), isEither);

      await check(
        'an admin token',
        await token(admin, { name: 'root', role: 'admin' }),
        !operation.endsWith('/approve'),
      );
      await ok(admin, 'post /tenants', { name: 'acme', vrfs: ['blue'] });
      await check('a tenant', await token(admin, { name: 'acme', role: 'operator', tenant: 'acme' }), false);
      await check(
        'some networks',
        await token(admin, { name: 'some', role: 'operator', networks: ['default'] }),
        false,
      );
    });
  }

  it("the server refuses to let a tenant's user approve or reject a proposal, even with the approver role", async () => {
    const { reviews, propose } = await startReviewSite();
    const id = await propose();
    const scope = { ...SCOPE, role: 'approver', person: 'bea', tenant: 'acme' } as const;
    await assert.rejects(reviews.approve(scope, id), { code: 'forbidden' });
    await assert.rejects(reviews.reject(scope, id), { code: 'forbidden' });
  });

  it('an approver can read what a viewer reads, and change nothing but proposals', () => {
    for (const [operation, { permission }] of Object.entries(OPERATIONS_BY_ID)) {
      const rule: readonly string[] = ROLES_BY_PERMISSION[permission];
      if (!(operation in EXPECTED)) assert.equal(rule.includes('approver'), rule.includes('viewer'), operation);
    }
  });
});
