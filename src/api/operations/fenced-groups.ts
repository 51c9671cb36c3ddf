import { invalid } from '../validation/fields.ts';
import { FencedGroup, FencedGroupList, FencedGroupRequest } from '../schemas/fenced-groups.ts';
import { ACTOR, CHANGE, type Operations } from './operation.ts';
import { type ParameterType, path } from './parameter.ts';

const PATTERN = /^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/;
const GROUP_NAME: ParameterType<string> = {
  schema: { type: 'string', pattern: PATTERN.source },
  parse(name, text) {
    if (PATTERN.test(text)) return text;
    throw invalid(name, 'it must be 1 to 64 of A-Z a-z 0-9 . _ -, with a letter or digit first');
  },
};

const group = path('group', 'the name of the fenced group', GROUP_NAME);

/** Fenced groups: hosts that a cluster manager fences, and the VMs that the cluster manager runs on them. */
export const FENCED_GROUP_OPERATIONS = {
  '/api/v1/fenced-groups': {
    get: {
      summary: 'List the fenced groups',
      permission: 'read',
      rateClass: 'read',
      responses: { 200: FencedGroupList },
      lines: FencedGroup,
      errors: [400, 503],
    },
  },
  '/api/v1/fenced-groups/{group}': {
    get: {
      summary: 'Get a fenced group',
      permission: 'read',
      rateClass: 'read',
      parameters: [group],
      responses: { 200: FencedGroup },
      errors: [400, 404, 503],
    },
    put: {
      summary: 'Create or change a fenced group, whose hosts take over its VMs from each other without force',
      permission: 'operate',
      rateClass: 'network',
      parameters: [group, ACTOR],
      body: FencedGroupRequest,
      bodyLimit: 2 ** 16,
      responses: { 200: FencedGroup },
      errors: [400, 404, 413, 415, ...CHANGE],
    },
    delete: {
      summary: 'Delete a fenced group; its VMs keep their addresses',
      permission: 'operate',
      rateClass: 'network',
      parameters: [group, ACTOR],
      responses: { 204: null },
      errors: [400, 404, ...CHANGE],
    },
  },
} as const satisfies Operations;
