import { missingFrom } from './compare.ts';
import type { Entry, Formats } from './surface/formats.ts';

/** Lists the changes of a release's formats. Unlike the rest of its surface, they may not gain a field either. */
export function formatBreaks({ rows, events, files }: Formats, current: Formats): string[] {
  const known = new Map(fieldsOf(events));
  const isReleased = (format: string) => {
    const { journal = 0, log = 0 } = current.rows[format] ?? {};
    return Object.values(rows).some((row) => row.journal >= journal || row.log >= log);
  };
  const inEvents = fieldsOf(current.events)
    .filter(([path, format]) => !known.has(path) && isReleased(format))
    .map(([path]) => `${path} is new, so it needs a format with a new journal version and a new log version`);
  const inFiles = Object.entries(files).flatMap(([name, { version, fields }]) => {
    const file = current.files[name];
    if (file && file.version > version) return [];
    const added = file?.fields.filter((field) => !fields.includes(field)) ?? [];
    return [
      ...missingFrom({ version, fields }, file, [name]),
      ...added.map((field) => `${name} > ${field} is new, so it needs a version after ${version}`),
    ];
  });
  return [...missingFrom({ rows, events }, current), ...inEvents, ...inFiles];
}

function fieldsOf(entry: Entry, path = 'events'): [path: string, format: string][] {
  if (typeof entry === 'string') return [[path, entry]];
  return Object.entries(entry).flatMap(([name, inner]) => fieldsOf(inner, `${path} > ${name}`));
}
