// The content of the files in the state folder, by version of the format.
import * as Type from 'typebox';
import { Check } from 'typebox/schema';
import { isGuarded, type VmRecord } from './record.ts';

/**
 * The version of the format. Version 2 added the memory of guests, the epoch, and the machine. Later versions are read like version 2. An
 * agent discards files with a version that it does not know, and a released version never gains a field (test/compatibility checks that).
 */
const VERSION = 4;

/** Checks the content of a file, and converts it to the current version. */
type Reader = (content: unknown, version: number) => unknown;

// These schemas check only the outline of the data from the service, so that the responses of any release stay readable.
const PLACE = { vrf: Type.String(), ip: Type.String() } as const;
const Places = Type.Array(Type.Object(PLACE));
const Entries = Type.Array(Type.Object({ ...PLACE, mac: Type.String() }));

const Record1 = Type.Object({
  id: Type.String(),
  state: Type.Enum(['unknown', 'incoming', 'running', 'stopped', 'deleted']),
  view: Type.Object({
    vm: Type.Object({ nics: Type.Array(Type.Object({ addresses: Places })) }),
    dhcp: Entries,
    held: Places,
  }),
  dhcp: Entries,
  retired: Places,
  news: Type.Object({ removedMacs: Type.Optional(Type.Array(Type.String())) }),
});

const Record2 = Type.Object({
  ...Record1.properties,
  epoch: Type.Integer(),
  unchecked: Places,
  lastRun: Type.Optional(Places),
  images: Type.Array(Type.Object({ kind: Type.Enum(['saved', 'file', 'snapshot']), addresses: Places })),
});

const Networks = Type.Object({
  networks: Type.Record(Type.String(), Type.Array(Type.Object({ cidr: Type.String() }))),
  names: Type.Array(Type.Tuple([Type.String(), Type.String()])),
  aliased: Type.Optional(
    Type.Array(
      Type.Object({ ...PLACE, name: Type.Union([Type.String(), Type.Null()]), aliases: Type.Array(Type.String()) }),
    ),
  ),
});

const Owner = Type.Object({ machine: Type.Array(Type.String()), isRefused: Type.Boolean() });

const Notes = Type.Object({ connection: Type.String(), notes: Type.Array(Type.String()) });

const Lost = Type.Array(
  Type.Object({ ...PLACE, id: Type.String(), mac: Type.String(), isInUse: Type.Boolean(), at: Type.Number() }),
);

export const READERS = {
  vm: (content, version) => (version === 1 ? fromVersion1(checked(Record1, content)) : checked(Record2, content)),
  networks: (content) => checked(Networks, content),
  owner: (content) => checked(Owner, content),
  notes: (content) => checked(Notes, content),
  lost: (content) => checked(Lost, content),
} as const satisfies Record<string, Reader>;

export function formatFile(content: object): string {
  return JSON.stringify({ version: VERSION, content });
}

/** @throws Error with the reason why the file is not usable */
export function parseFile(text: string, reader: Reader): unknown {
  const { version, content } = checked(Type.Object({}), JSON.parse(text)) as { version: unknown; content: unknown };
  if (typeof version !== 'number' || !Number.isInteger(version) || version < 1 || version > VERSION) {
    throw new Error(`its version is not between 1 and ${VERSION}`);
  }
  return reader(content, version);
}

function checked(schema: Type.TSchema, content: unknown): unknown {
  if (!Check(schema, content)) throw new Error('a field is missing or has an invalid value');
  return content;
}

/** Converts a record of version 1. That version ignored saved guests and snapshots, so any of a VM's addresses may be in such an image. */
function fromVersion1(content: unknown): VmRecord {
  const record = content as Omit<VmRecord, 'epoch' | 'unchecked' | 'images'>;
  const served = record.dhcp.filter(isGuarded).map(({ vrf, ip, mac }) => ({ vrf, ip, mac }));
  const retired = record.retired.map(({ vrf, ip }) => ({ vrf, ip }));
  const held = record.view.held.map(({ vrf, ip }) => ({ vrf, ip }));
  return { ...record, epoch: 0, retired, unchecked: [...held, ...served], images: [], lastRun: served };
}
