import type { Static } from 'typebox';
import { nullable } from '../schema.ts';
import * as Type from 'typebox';
import { PROBLEM_SEVERITIES } from '../values/vm-problems.ts';

// The chain from a VM's allocation to a working address.

const LinkName = Type.Enum(['allocation', 'mac', 'host', 'agent', 'dnsmasq', 'start', 'lease', 'dns', 'seen']);
const Severity = Type.Enum(PROBLEM_SEVERITIES);
const OptionalText = nullable(Type.String());

export const Chain = Type.Object({
  vm_id: Type.String(),
  broken: nullable(LinkName, 'the first broken link'),
  links: Type.Array(
    Type.Object({
      link: LinkName,
      status: Type.Enum(['ok', 'broken', 'unknown', 'skipped'], {
        description: 'unknown: ippool cannot tell; skipped: the VM does not need this link now',
      }),
      text: Type.String(),
      remedy: OptionalText,
      code: Type.Optional(
        Type.String({ description: 'the code under which ippool status lists this finding, if it does' }),
      ),
      severity: Type.Optional(Severity),
      is_unseen: Type.Optional(Type.Boolean({ description: 'true if no agent has reported a device at the address' })),
    }),
    {
      description: 'in order, and for each address; without the links that do not apply or that depend on a broken one',
    },
  ),
  refused_start: nullable(
    Type.Object({
      at: Type.String({ format: 'date-time' }),
      host: OptionalText,
      text: Type.String(),
      is_past: Type.Optional(Type.Boolean({ description: 'true if the VM has started or moved since' })),
    }),
    'the latest one, even if the VM has started since; a limited token gets neither host nor cause',
  ),
});
export type Chain = Static<typeof Chain>;

export const VmProblems = Type.Array(
  Type.Object({
    code: Type.String({ description: 'as in ippool status; later releases may add codes' }),
    severity: Severity,
    problem: Type.String(),
    remedy: Type.Optional(Type.String()),
    command: Type.String(),
    vm_ids: Type.Array(Type.String(), { description: 'up to 20 VMs that the problem affects' }),
    ip: Type.Optional(Type.String({ description: 'the address that two devices use' })),
  }),
  {
    description:
      "the findings of the VMs' diagnoses, the most severe first; up to 20 with one code and severity, and up to 10 s old if there are more than 5000 allocations",
  },
);
export type VmProblems = Static<typeof VmProblems>;
