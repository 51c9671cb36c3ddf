import type { Static } from 'typebox';
import * as Type from 'typebox';

const Member = Type.String({ minLength: 1, maxLength: 255 });

export const FencedGroupRequest = Type.Object(
  {
    hosts: Type.Optional(
      Type.Array(Member, {
        minItems: 2,
        maxItems: 64,
        description: 'a list of 2 to 64 hosts that a cluster manager fences; an existing group keeps an omitted list',
      }),
    ),
    vms: Type.Optional(
      Type.Array(Member, {
        maxItems: 1000,
        description:
          'a list of at most 1000 VMs that the cluster manager runs, each by its ID or the UUID of its guest',
      }),
    ),
  },
  { description: 'a JSON object such as {"hosts":["hv1","hv2"],"vms":["web1"]}' },
);
export type FencedGroupRequest = Static<typeof FencedGroupRequest>;

export const FencedGroup = Type.Object({
  name: Type.String(),
  hosts: Type.Array(Type.String()),
  vms: Type.Array(Type.String()),
});
export type FencedGroup = Static<typeof FencedGroup>;
export const FencedGroupList = Type.Array(FencedGroup);
