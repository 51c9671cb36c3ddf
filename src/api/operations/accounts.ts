import { Account, AccountList, AccountRequest } from '../schemas/accounts.ts';
import { ACTOR, CHANGE, MERGE_QUERY, type Operations } from './operation.ts';
import { path, TEXT } from './parameter.ts';

/** Accounts, which describe the key in a network's `account` field. */
export const ACCOUNT_OPERATIONS = {
  '/api/v1/accounts': {
    get: {
      summary: 'List accounts',
      permission: 'read',
      rateClass: 'read',
      responses: { 200: AccountList },
      lines: Account,
      errors: [400, 503],
    },
    post: {
      summary: 'Create or replace an account',
      permission: 'admin',
      rateClass: 'network',
      parameters: [MERGE_QUERY, ACTOR],
      body: AccountRequest,
      responses: { 200: Account },
      errors: [400, 413, 415, ...CHANGE],
    },
  },
  '/api/v1/accounts/{account}': {
    get: {
      summary: 'Get an account',
      permission: 'read',
      rateClass: 'read',
      parameters: [path('account', 'the key of the account', TEXT)],
      responses: { 200: Account },
      errors: [400, 404, 503],
    },
    delete: {
      summary: 'Delete an account; networks that refer to it keep its key',
      permission: 'admin',
      rateClass: 'network',
      parameters: [path('account', 'the key of the account', TEXT), ACTOR],
      responses: { 204: null },
      errors: [400, 404, ...CHANGE],
    },
  },
} as const satisfies Operations;
