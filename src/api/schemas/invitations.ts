import type { Static } from 'typebox';
import * as Type from 'typebox';
import { NODE_NAME, NODE_NAME_RULE } from '../joining/join-secret.ts';
import { Time } from './networks.ts';
import { Secret } from './tokens.ts';

const base64url = (what: string) => Type.String({ pattern: '^[\\w-]{1,4096}$', description: `${what}, in base64url` });

export const InvitationRequest = Type.Object(
  {
    name: Type.String({ pattern: NODE_NAME.source, description: NODE_NAME_RULE, examples: ['hv2'] }),
    sealed_key: base64url("the CA's key, encrypted with a password that the service never sees"),
    signature: base64url("the CA's signature of the name and the sealed key"),
  },
  { description: 'a JSON object with name, sealed_key, and signature, as ippool cluster invite sends it' },
);
export type InvitationRequest = Static<typeof InvitationRequest>;

export const NewInvitation = Type.Object({
  name: Type.String(),
  secret: Type.String({ description: "the secret of the invitation's token; it is never shown again" }),
  token: Type.String({ description: 'the name of the invitation in the list of tokens' }),
  expires_at: Time,
  urls: Type.Array(Type.String(), { description: 'the URLs of this node, which alone has the sealed key' }),
});
export type NewInvitation = Static<typeof NewInvitation>;

export const InvitationClaim = Type.Object(
  { secret: Secret },
  { description: "a JSON object with a new secret for the node's admin token" },
);

export const ClaimedInvitation = Type.Object({ sealed_key: Type.String() });
export type ClaimedInvitation = Static<typeof ClaimedInvitation>;
