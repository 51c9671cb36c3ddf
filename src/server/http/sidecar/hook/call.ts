// Reads the body of a hook's start or offer: a line of form fields, a line with each file's name, and `NAME:CONTENT` as grep -H prints it.
import { HOST_RULE } from '../../../../api/schema.ts';
import { invalid } from '../../../../api/validation/fields.ts';
import { identifierFault } from '../../../../api/validation/identifier-fault.ts';
import { TimeSlicer } from '../../../../base/timing/time-slicer.ts';
import type { HookCall, SavedEntry } from '../../../../core/hook/call.ts';
import { MAX_FILES, tooManyFiles } from '../../../../core/hook/folder.ts';
import { PROGRAMS } from '../../../../core/roster/events.ts';
import { offeredEntriesOf } from '../../requests/live-list.ts';

/** A VM's ID may contain `.json:`, but no comma. */
const WITH_CONTENT = /^([^,]*,.*?\.json):/;
/** The cost of splitting off a line; see {@link TimeSlicer.isDue}. */
const LINE = 8;
/** A longer text is no response. The limits also keep one step of the parser short. */
const MAX_FORM = 64 * 1024;
const MAX_CONTENT = 256 * 1024;
const MAX_NAME = 255;

/** Returns the fields on the first line. @throws PoolError `invalid_request` */
export function hookFormOf(body: string): URLSearchParams {
  const [first = ''] = linesOf(body);
  if (first.length > MAX_FORM) throw invalid('body', 'its first line is too long: shorten the arguments and variables');
  return new URLSearchParams(first);
}

/** @throws PoolError `invalid_request`, `payload_too_large` */
export async function readHookCall(body: string, form = hookFormOf(body)): Promise<HookCall> {
  const folder = form.get('folder') ?? '';
  const names = new Set<string>();
  const contents = new Map<string, string>();
  const read = (path: string): void => {
    const line = path.startsWith('./') ? path.slice(2) : path;
    const [head, name = line] = WITH_CONTENT.exec(line.slice(0, MAX_NAME + 1)) ?? [];
    if (name.length > MAX_NAME || /[^!-~]|\//.test(name)) return;

    if (head === undefined) names.add(name);
    else contents.set(name, (contents.get(name) ?? '') + line.slice(head.length));
    if (Math.max(names.size, contents.size) > MAX_FILES) throw tooManyFiles(folder, `${MAX_FILES} files`);
  };
  await new TimeSlicer().each(linesOf(body).drop(1), read, LINE);

  const files = choiceOf(form, 'files', ['names', 'all', 'none']);
  return {
    host: hookHostField(form.get('host') ?? ''),
    program: choiceOf(form, 'program', ['', ...PROGRAMS]) || 'hook',
    files,
    names: [...names],
    isSent: (name) => files === 'all' || contents.has(name),
    entriesOf: (name) => entriesIn(contents.get(name) ?? ''),
    note: form.get('note')?.split('\n', 1)[0] || undefined,
    bootId: form.get('boot') ?? '',
    isDomain: form.get('kind') === 'domain',
    releasesOnStop: form.get('release') === 'stop',
    folder,
    unusable: form.get('unusable') || undefined,
    otherFolder: form.get('other') || undefined,
  };
}

/** @throws PoolError `invalid_request` that names the hook's variable */
export function hookHostField(host: string): string {
  const isValid = (text: string): boolean => /^[!-~]{1,255}$/.test(text);
  if (isValid(host)) return host;
  throw invalid('IPPOOL_HYPERVISOR', `${identifierFault(host, isValid)}; it must be ${HOST_RULE}`);
}

/** @throws PoolError `invalid_request` */
export function choiceOf<const T extends string>(form: URLSearchParams, name: string, choices: readonly T[]): T {
  const choice = choices.find((each) => each === (form.get(name) ?? ''));
  if (choice === undefined) throw invalid(name, `it must be one of ${choices.filter(Boolean).join(', ')}`);
  return choice;
}

function* linesOf(text: string): Generator<string> {
  let start = 0;
  while (start < text.length) {
    const end = text.indexOf('\n', start);
    yield text.slice(start, end < 0 ? undefined : end);
    start = end < 0 ? text.length : end + 1;
  }
}

function entriesIn(content: string): SavedEntry[] {
  return resultsIn(content).flatMap((result) => {
    const response = { results: [result] };
    const entries = [...offeredEntriesOf([response])];
    return entries.flatMap((entry) =>
      typeof entry === 'string' ? [] : { entry, content: () => JSON.stringify(response) },
    );
  });
}

function resultsIn(content: string): unknown[] {
  if (content === '' || content.length > MAX_CONTENT) return [];
  try {
    const { results } = JSON.parse(content) as { results?: unknown };
    return Array.isArray(results) ? results : [];
  } catch {
    return [];
  }
}
