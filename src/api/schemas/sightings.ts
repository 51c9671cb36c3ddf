import type { Static, TObject } from 'typebox';
import * as Type from 'typebox';
import { Vrf } from './networks.ts';

// Agents' reports about the devices that they see on their segments.

/** Maximum length of each list in a report. */
export const MAX_SIGHTINGS = 1000;
/** The maximum age of a sighting in a report, in seconds. */
export const MAX_AGE = 120;

const Source = Type.Enum(['neighbor', 'lease', 'interface'], { description: 'one of neighbor, lease, interface' });
const GUEST = {
  vrf: Vrf,
  mac: Type.String({ maxLength: 24, description: 'a unicast MAC address such as 52:54:00:12:34:56' }),
} as const;
const DEVICE = { ...GUEST, ip: Type.String({ maxLength: 64, description: 'an IP address' }) } as const;

const Guest = Type.Object(GUEST, { description: 'a JSON object with vrf and mac' });
export type Guest = Static<typeof Guest>;

const Device = Type.Object(DEVICE, { description: 'a JSON object with vrf, ip, and mac' });
export type Device = Static<typeof Device>;

const Seen = Type.Object(
  {
    ...DEVICE,
    source: Source,
    age: Type.Integer({
      minimum: 0,
      maximum: MAX_AGE,
      description: `the seconds since it was seen, from 0 to ${MAX_AGE}`,
    }),
  },
  { description: 'a JSON object with vrf, ip, mac, source, and age' },
);
export type Seen = Static<typeof Seen>;

const listOf = <Item extends TObject>(item: Item, what: string) =>
  Type.Optional(
    Type.Array(item, { maxItems: MAX_SIGHTINGS, description: `a list of at most ${MAX_SIGHTINGS} ${what}` }),
  );

export const SightingReport = Type.Object(
  {
    seen: listOf(Seen, 'addresses that are in use'),
    gone: listOf(Device, 'devices that have stopped answering'),
    guests: listOf(Guest, "MACs on the ports of the host's own guests"),
  },
  { description: 'a JSON object such as {"seen":[]}' },
);
export type SightingReport = Static<typeof SightingReport>;

export const SightingChecks = Type.Object({
  check: Type.Array(Device, { description: 'the devices to probe, and then to report as seen or gone' }),
});
export type SightingChecks = Static<typeof SightingChecks>;

export const LastSeen = Type.Object(
  {
    at: Type.String({ format: 'date-time', description: 'updated about once an hour while nothing changes' }),
    mac: Type.String(),
    host: Type.String({ description: 'the host whose agent saw it' }),
    source: Type.String({ description: 'neighbor, lease, or interface' }),
    expected: Type.Boolean({ description: 'false if ippool has not given the address to this device' }),
    conflict_with: Type.Optional(
      Type.String({
        description: 'the MAC of another device that uses an allocated address, even if the owner was seen last',
      }),
    ),
    conflict_accepted: Type.Optional(Type.Boolean({ description: 'true if the drift of that conflict is ignored' })),
  },
  { description: 'the last sighting since the address changed its owner; absent if there is none' },
);
export type LastSeen = Static<typeof LastSeen>;
