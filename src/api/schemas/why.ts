import type { Static } from 'typebox';
import * as Type from 'typebox';

// The chain from a VM's allocation to a working address.

const LinkName = Type.Enum(['allocation', 'mac', 'host', 'agent', 'dnsmasq', 'start', 'lease', 'dns', 'seen']);
const OptionalText = Type.Union([Type.String(), Type.Null()]);

export const Chain = Type.Object({
  vm_id: Type.String(),
  broken: Type.Union([LinkName, Type.Null()], { description: 'the first broken link' }),
  links: Type.Array(
    Type.Object({
      link: LinkName,
      status: Type.Enum(['ok', 'broken', 'unknown', 'skipped'], {
        description: 'unknown: ippool cannot tell; skipped: the VM does not need this link now',
      }),
      text: Type.String(),
      remedy: OptionalText,
    }),
    {
      description: 'in order, and for each address; without the links that do not apply or that depend on a broken one',
    },
  ),
  refused_start: Type.Union(
    [
      Type.Object({
        at: Type.String({ format: 'date-time' }),
        host: OptionalText,
        text: Type.String(),
        is_past: Type.Optional(Type.Boolean({ description: 'true if the VM has started or moved since' })),
      }),
      Type.Null(),
    ],
    { description: 'the latest one, even if the VM has started since; a limited token gets neither host nor cause' },
  ),
});
export type Chain = Static<typeof Chain>;
