import type { Static } from 'typebox';
import { nullable } from '../schema.ts';
import * as Type from 'typebox';
import { Vrf } from './networks.ts';

// What agents report about their guests, for `ippool why`.

/** The size limits of a report, which ensure that it fits into one record of a cluster's log. */
export const GUEST_LIMITS = { addresses: 200, faults: 20, subjects: 64, refusals: 10, macs: 16, text: 1000 } as const;

const { addresses, faults, subjects, refusals, macs, text } = GUEST_LIMITS;
const Mac = Type.String({ pattern: '^[0-9a-f]{2}(?::[0-9a-f]{2}){5}$', description: 'a MAC address in lower case' });
const Text = Type.String({ maxLength: text, description: `the cause and the remedy, in at most ${text} characters` });

const NameFault = Type.Object(
  {
    name: Type.String({ maxLength: 253, description: 'a DNS name' }),
    kind: Type.Enum(['withheld', 'shared'], {
      description: 'withheld (dnsmasq does not give it to this address) or shared (another VM has the same host name)',
    }),
  },
  { description: 'a JSON object with name and kind' },
);

const Ip = Type.String({ maxLength: 64, description: 'an IP address' });

const OtherLease = Type.Object(
  { server: Ip, ip: Ip },
  { description: 'a JSON object with server and ip: the last lease of the NIC, if another DHCP server gave it' },
);

export const WrongLeases = Type.Array(
  Type.Object({
    vm_id: Type.String(),
    mac: Type.String(),
    server: Type.String(),
    ip: Type.String({ description: 'the address that the server gave' }),
    text: Type.String({ description: 'the cause and the remedy' }),
    command: Type.Optional(
      Type.String({ description: 'the command that records the new address, if that is possible' }),
    ),
  }),
  {
    description:
      "up to 20 guests to which another DHCP server gave an address that is not theirs; absent if none, and for a host's token",
  },
);

const GuestAddress = Type.Object(
  {
    vrf: Vrf,
    ip: Ip,
    mac: Mac,
    guest: Type.Enum(['booting', 'running', 'stopped', 'unknown'], {
      description: 'one of booting, running, stopped, unknown',
    }),
    lease: Type.Optional(
      Type.Enum(['current', 'earlier', 'never', 'none'], {
        description: 'current, earlier (not renewed since the start), never (none since the start), or none',
      }),
    ),
    answer: Type.Optional(nullable(Mac, 'the MAC that answered a probe, or null if none did')),
    other_lease: Type.Optional(OtherLease),
    external: Type.Optional(
      Type.Literal(true, { description: 'true if dnsmasq leaves the address to another DHCP server' }),
    ),
    name_fault: Type.Optional(NameFault),
  },
  { description: 'a JSON object with vrf, ip, mac, and guest' },
);
export type GuestAddress = Static<typeof GuestAddress>;

const DhcpFault = Type.Object(
  {
    vrf: Vrf,
    subjects: Type.Array(Type.String({ maxLength: 64 }), {
      maxItems: subjects,
      description: `a list of at most ${subjects} CIDRs and addresses that the fault affects`,
    }),
    text: Text,
  },
  { description: 'a JSON object with vrf, subjects, and text' },
);
export type DhcpFault = Static<typeof DhcpFault>;

const RefusedStart = Type.Object(
  {
    vm_id: Type.String({ minLength: 1, maxLength: 255, description: 'the ID of a VM' }),
    hostname: Type.Optional(Type.String({ maxLength: 255, description: 'the host name of the VM' })),
    macs: Type.Array(Mac, { maxItems: macs, description: `a list of at most ${macs} MACs` }),
    text: Text,
    age: Type.Number({ minimum: 0, description: 'the seconds since the refusal' }),
  },
  { description: 'a JSON object with vm_id, macs, text, and age' },
);
export type RefusedStart = Static<typeof RefusedStart>;

export const GuestReport = Type.Object(
  {
    addresses: Type.Optional(
      Type.Array(GuestAddress, {
        maxItems: addresses,
        description: `a list of at most ${addresses} addresses that DHCP serves; the others keep their state`,
      }),
    ),
    faults: Type.Optional(
      Type.Array(DhcpFault, {
        maxItems: faults,
        description: `a list of at most ${faults} faults of dnsmasq, which replaces the previous list`,
      }),
    ),
    refusals: Type.Optional(
      Type.Array(RefusedStart, { maxItems: refusals, description: `a list of at most ${refusals} refused starts` }),
    ),
  },
  { description: 'a JSON object such as {"addresses":[]}' },
);
export type GuestReport = Static<typeof GuestReport>;
