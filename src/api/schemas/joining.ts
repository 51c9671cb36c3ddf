import type { Static } from 'typebox';
import { nullable } from '../schema.ts';
import * as Type from 'typebox';
import { MAX_JOIN_CA_LENGTH } from '../joining/join-secret.ts';
import { HostSettings } from './hosts.ts';
import { Time } from './networks.ts';
import { Secret } from './tokens.ts';

export const JoinSecretRequest = Type.Object(
  {
    networks: Type.Optional(
      Type.Array(Type.String({ minLength: 1, maxLength: 64 }), {
        minItems: 1,
        maxItems: 1000,
        description:
          'a list of 1 to 1000 networks that the host may serve, each by id, name, or CIDR; default for a known host: its current networks',
      }),
    ),
    urls: Type.Optional(
      Type.Array(Type.String({ maxLength: 300 }), {
        minItems: 1,
        maxItems: 16,
        description: 'a list of 1 to 16 https URLs, one for each node; default: the URLs that the service knows',
      }),
    ),
    ca: Type.Optional(
      Type.String({
        maxLength: MAX_JOIN_CA_LENGTH,
        description: "the CA of the service's certificate in PEM format, at most 16,384 characters",
      }),
    ),
  },
  { description: 'a JSON object such as {"networks":["lan"]}' },
);
export type JoinSecretRequest = Static<typeof JoinSecretRequest>;

export const NewJoinSecret = Type.Object({
  host: Type.String(),
  secret: Type.String({ description: 'the value for ippool setup --join; it is never shown again' }),
  token: Type.String({ description: 'the name of the secret in the list of tokens' }),
  expires_at: Time,
  networks: Type.Array(Type.Object({ id: Type.String(), cidr: Type.String(), vrf: Type.String() })),
  urls: Type.Array(Type.String(), { description: 'the URLs that the host will try' }),
  fingerprint: nullable(
    Type.String(),
    "the SHA-256 of the CA's certificate; null if the host must already trust that CA",
  ),
});
export type NewJoinSecret = Static<typeof NewJoinSecret>;

export const OtherHosts = Type.Object({
  hosts: Type.Array(Type.Object({ host: Type.String(), network_id: Type.String(), settings: HostSettings }), {
    description: 'one entry for each host and network; dead hosts and agents that report no settings are left out',
  }),
});
export type OtherHosts = Static<typeof OtherHosts>;

export const JoinRequest = Type.Object(
  {
    host_secret: Secret,
    setup_secret: Secret,
    is_set_up: Type.Optional(
      Type.Boolean({ description: 'true or false; true if this machine already has the settings of that host' }),
    ),
  },
  {
    description:
      "a JSON object with two new secrets: host_secret for the host's token, and setup_secret to replace the join secret",
  },
);
export type JoinRequest = Static<typeof JoinRequest>;
