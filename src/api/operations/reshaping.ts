import type { TSchema } from 'typebox';
import { MergeRequest, MoveRequest, Reshaped, ResizeRequest, SplitRequest } from '../schemas/reshaping.ts';
import { NETWORK_PATH } from './networks.ts';
import { ACTOR, CHANGE, IF_MATCH, type Operations, VRF_QUERY } from './operation.ts';

const reshape = <Body extends TSchema>(summary: string, body: Body) =>
  ({
    post: {
      summary,
      permission: 'operate',
      rateClass: 'network',
      parameters: [NETWORK_PATH, VRF_QUERY, IF_MATCH, ACTOR],
      body,
      responses: { 200: Reshaped },
      errors: [400, 404, 409, 412, 413, 415, ...CHANGE],
    },
  }) as const;

/** What changes which addresses networks have, while these are in use. */
export const RESHAPING_OPERATIONS = {
  '/api/v1/networks/{network}/split': reshape(
    'Split a network into smaller ones; refused if something would lie in two of them, or lose its place',
    SplitRequest,
  ),
  '/api/v1/networks/{network}/merge': reshape(
    'Merge a network with its neighbors; refused if they differ, or if an owner has an address in two of them',
    MergeRequest,
  ),
  '/api/v1/networks/{network}/resize': reshape(
    'Let a network grow or shrink; refused if something would be outside, or is in the way',
    ResizeRequest,
  ),
  '/api/v1/networks/{network}/move': reshape(
    'Move a network to another VRF, with what lies in it; refused if that has its addresses or its name',
    MoveRequest,
  ),
} as const satisfies Operations;
