import type { Endpoint } from '../../src/api/endpoints.ts';
import type { Operation } from '../../src/api/operations/operation.ts';
import type { Parameter } from '../../src/api/operations/parameter.ts';
import { type Area, AREAS, endpointsOf, linkTo } from './api-areas.ts';
import { type Example, EXAMPLES, requestOf } from './api-examples.ts';
import { formatsTable, withFormatLinks } from './formats.ts';
import { bullets, code, codeList, page, plain, sentence, shell, table } from './markdown.ts';
import { rolesOf } from './permissions.ts';
import { fieldsOf, responseText, type Schema, shortDescriptionOf, typeOf } from './schema.ts';
import { sharedFieldsOf } from './shared-fields.ts';
import { type Row, SharedRows } from './shared-rows.ts';

const KIB = 1024;
const MIB = 1024 * KIB;
/** The length of the longest body that fits on one line of a wrapped command, with its flag and quotes. */
const MAX_BODY_LINE = 69;
/** The head of the table for each place in which a call takes input. */
const PLACE_HEADS: Readonly<Record<Parameter['in'] | 'body', string>> = {
  path: 'path parameter',
  query: 'query parameter',
  header: 'header',
  body: 'body field',
};
/** The index names these statuses once for all calls. */
const USUAL_ERRORS = [400, 401, 403, 404, 409, 413, 415, 429, 500, 503, 507];
const USUAL_RATE_CLASSES = { get: 'read', other: 'network' };
const USUAL_ROLES = { get: 'viewer, approver, allocator, operator, admin', other: 'operator, admin' };

const placeOf = ([, place = '']: Row) => place;
/** A call's heading shows the parameters of its path, and the index says which calls take X-Actor. */
const isImplied = (row: Row) => placeOf(row) === 'path' || row[0] === code('X-Actor');

const INPUTS = new SharedRows(
  AREAS.flatMap((area) =>
    endpointsOf(area).map((subject) => ({ subject, page: area.name, rows: inputRows(subject.operation) })),
  ),
  (row) => inputNames([row]),
  (row) => ['path', 'header'].includes(placeOf(row)),
);

export function apiIndexPage(): string {
  return page(
    'HTTP API',
    'Each area below has a page with the parameters, fields, roles, and examples of its calls. A running service also serves the complete schemas at `GET /api/v1/openapi.json` (OpenAPI 3.1).',
    '[API conventions](api-conventions.md) explains authentication, retries, pagination, and dry runs. See also [Errors](errors.md) and [Roles](roles.md).',
    table(
      ['area', 'calls'],
      AREAS.map((area) => [
        `[${area.title}](api/${area.name}.md)`,
        endpointsOf(area)
          .map((endpoint) => linkTo(endpoint, 'api/'))
          .join(', '),
      ]),
    ),
    '## What all calls have in common',
    bullets([
      `A call can fail with any of these [statuses](errors.md): ${USUAL_ERRORS.join(', ')}. Its section lists any further ones, and the OpenAPI document has the exact list.`,
      `A call that needs a token has the [rate limit class](../operate/limits.md#rates) ${code(USUAL_RATE_CLASSES.get)} if it is a GET, and otherwise ${code(USUAL_RATE_CLASSES.other)}. Its section names any other class.`,
      `A GET needs one of these [roles](roles.md): ${USUAL_ROLES.get}. Any other call needs one of these: ${USUAL_ROLES.other}. A section names its roles only if they differ.`,
      'A GET that returns an array is also available as [`application/x-ndjson`](api-conventions.md#streaming-a-list).',
    ]),
    '## Common parameters',
    'Many calls accept these parameters. The section of each call names the ones that it accepts, apart from those in its path. Calls that change something accept `X-Actor`.',
    ...inputTables(INPUTS.common),
    '## Formats',
    formatsTable(),
  );
}

export function apiPage(area: Area): string {
  return page(
    `HTTP API: ${area.title}`,
    area.intro,
    '[All calls](../api.md) · [Usual roles, errors, and rate limits](../api.md#what-all-calls-have-in-common) · [Conventions](../api-conventions.md)',
    ...endpointsOf(area).flatMap(section),
  );
}

function section(endpoint: Endpoint): string[] {
  const { id, operation } = endpoint;
  const { own, borrowed, common } = INPUTS.of(endpoint);
  const named = common.filter((row) => !isImplied(row));
  return [
    `## ${code(id)}`,
    sentence(operation.summary),
    shell(EXAMPLES.filter(({ call }) => call === id).map(curl)),
    ...inputTables(own).map(withFormatLinks),
    bullets([
      ...borrowed.map(({ from, rows }) => `As in ${linkTo(from)}: ${inputNames(rows)}`),
      ...(named.length > 0 ? [`[Common parameters](../api.md#common-parameters): ${inputNames(named)}`] : []),
      ...facts(endpoint),
    ]),
  ];
}

function inputTables(rows: readonly Row[]): string[] {
  return Object.entries(PLACE_HEADS).map(([place, head]) =>
    table(
      [head, 'type', 'description'],
      rows.filter((row) => placeOf(row) === place).map((row) => row.toSpliced(1, 1)),
    ),
  );
}

/** Such as "`limit`, `cursor` (query); `If-Match` (header)". */
function inputNames(rows: readonly Row[]): string {
  const namesIn = (place: string) => rows.filter((row) => placeOf(row) === place).map(([name]) => name);
  return [...new Set(rows.map(placeOf))].map((place) => `${namesIn(place).join(', ')} (${place})`).join('; ');
}

function inputRows({ parameters = [], body }: Operation): string[][] {
  return [
    ...parameters.map(({ name, in: place, type, description }) => [
      code(name),
      place,
      typeOf(type.schema),
      plain(description),
    ]),
    ...fieldsOf(body ?? {}).map(({ name, schema, isRequired }) => [
      isRequired ? `${code(name)} (required)` : code(name),
      'body',
      typeOf(schema),
      plain(shortDescriptionOf(schema, body ?? {})),
    ]),
  ];
}

function facts(endpoint: Endpoint): string[] {
  const { bodyLimit, hasETag, errors, rateClass } = endpoint.operation;
  const roles = rolesOf(endpoint);
  const kind = endpoint.id.startsWith('GET ') ? 'get' : 'other';
  const hasUsualRoles = roles?.join(', ') === USUAL_ROLES[kind];
  const usualClass = USUAL_RATE_CLASSES[kind];
  const furtherErrors = errors.filter((status) => !USUAL_ERRORS.includes(status)).toSorted((a, b) => a - b);
  return [
    ...responses(endpoint),
    furtherErrors.length > 0 && `Further errors: ${furtherErrors.join(', ')}`,
    !hasUsualRoles && (roles ? `Roles: ${roles.join(', ')}` : 'Needs no token'),
    roles !== undefined && rateClass !== usualClass && `Rate limit class: ${code(rateClass)}`,
    bodyLimit !== undefined &&
      `The body may have up to ${bodyLimit < MIB ? `${bodyLimit / KIB} KiB` : `${bodyLimit / MIB} MiB`}`,
    hasETag === true && 'Returns an [ETag](../api-conventions.md#concurrent-changes)',
  ].filter((fact) => fact !== false);
}

/** One line for each distinct response, and one for the other media types. */
function responses(endpoint: Endpoint): string[] {
  const { responses: schemas, contentType, texts = [], lines, isStream } = endpoint.operation;
  const statuses = new Map<string, string[]>();
  for (const [status, schema] of Object.entries<Schema | null>(schemas)) {
    const text =
      contentType === undefined ? responseText(schema, (names) => fieldsText(endpoint, names)) : code(contentType);
    statuses.getOrInsert(text, []).push(status);
  }
  const isList = Object.values<Schema | null>(schemas).some((schema) => schema?.items);
  const types = [
    ...texts,
    ...(lines && !isList ? ['application/x-ndjson'] : []), // the index says that of all lists
    ...(isStream ? ['text/event-stream'] : []),
  ];
  return [
    ...Array.from(statuses, ([text, all]) => `Response ${all.join(' or ')}: ${text}`),
    ...(types.length > 0 ? [`Also available as ${codeList(types)}`] : []),
  ];
}

function fieldsText(endpoint: Endpoint, names: readonly string[]): string {
  const shared = sharedFieldsOf(endpoint, names);
  if (!shared) return `with ${codeList(names)}`;
  const further = names.filter((name) => !shared.names.includes(name));
  return `as in ${linkTo(shared.endpoint)}${further.length > 0 ? `, plus ${codeList(further)}` : ''}`;
}

/** Returns a body as JSON. A body that is too long for one line is indented over several. */
function bodyText(body: object): string {
  const text = JSON.stringify(body);
  return text.length <= MAX_BODY_LINE ? text : JSON.stringify(body, null, 2).replaceAll('\n', '\n    ');
}

function curl(example: Example): string {
  const { method, path } = requestOf(example);
  const url = `http://127.0.0.1:8080${path}`;
  return [
    'curl',
    ...(method === 'GET' || (method === 'POST' && example.body) ? [] : ['-X', method]),
    ...(example.body ? ["-H 'Content-Type: application/json' -d", `'${bodyText(example.body)}'`] : []),
    path.includes('?') ? `'${url}'` : url,
  ].join(' ');
}
