import * as Type from 'typebox';
import { BULK_BODY_LIMIT } from '../values/limits.ts';
import { ACTOR, CHANGE, type Operations } from './operation.ts';
import { oneOf, query, TEXT } from './parameter.ts';

const FILES = Type.String({ description: "a line of form fields, and then the hook's files" });
const ORDERS = Type.String({ description: 'the verdict, and then one order on each line' });

const OF_HOOK = {
  permission: 'allocate',
  allowsHostTokens: true,
  contentType: 'text/plain',
  responses: { 200: ORDERS },
} as const;

const WITH_FILES = {
  ...OF_HOOK,
  parameters: [ACTOR],
  body: FILES,
  bodyType: 'text/plain',
  bodyLimit: BULK_BODY_LIMIT,
} as const;

/** The requests of config/vm-hook.sh and config/vm-run.sh. They are private to those scripts, but hosts keep old copies, so later servers must answer them. */
export const HOOK_OPERATIONS = {
  '/api/v1/hook/start': {
    post: {
      ...WITH_FILES,
      summary: "Private to vm-hook.sh: bring back the host's lost addresses, and allocate for a VM",
      rateClass: 'allocate',
      errors: [400, 404, 409, 413, ...CHANGE],
    },
  },
  '/api/v1/hook/offer': {
    post: {
      ...WITH_FILES,
      summary: "Private to vm-hook.sh: bring back the host's lost addresses",
      rateClass: 'read',
      errors: [400, 413, ...CHANGE],
    },
  },
  // A DELETE is dropped if its sender has given up, and nginx may repeat it on another node.
  '/api/v1/hook/release': {
    delete: {
      ...OF_HOOK,
      summary: "Private to vm-hook.sh: release a VM's addresses, or record its stop",
      rateClass: 'read',
      parameters: [
        query('host', 'the host that has stopped the VM; required', TEXT),
        query('vm_id', 'the VM; required without pending', TEXT),
        query('ip', 'release nothing unless the VM has this address', TEXT),
        query('command', 'stop releases only a VM whose addresses the hook has chosen', oneOf('stop', 'destroy')),
        query('pending', 'the markers of stops and failed releases, separated by slashes', TEXT),
        query('saved', "the names of the VM's responses, separated by slashes", TEXT),
        query('note', "the note in the host's folder", TEXT),
        ACTOR,
      ],
      errors: [400, 409, ...CHANGE],
    },
  },
} as const satisfies Operations;
