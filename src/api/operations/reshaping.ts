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

/** Splitting, merging, resizing, and moving networks while their addresses are in use. */
export const RESHAPING_OPERATIONS = {
  '/api/v1/networks/{network}/split': reshape(
    'Split a network into smaller ones; refused if anything in it would span two parts or become invalid',
    SplitRequest,
  ),
  '/api/v1/networks/{network}/merge': reshape(
    'Merge a network with its neighbors; refused if their settings differ, or if an owner has addresses in two of them',
    MergeRequest,
  ),
  '/api/v1/networks/{network}/resize': reshape(
    'Enlarge or shrink a network; refused if it would exclude anything in use or overlap another network',
    ResizeRequest,
  ),
  '/api/v1/networks/{network}/move': reshape(
    'Move a network and its contents to another VRF; refused if its addresses or name are already used there',
    MoveRequest,
  ),
} as const satisfies Operations;
