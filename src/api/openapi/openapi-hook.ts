// A small OpenAPI 3.0 document with the calls of a hook, for generators that cannot read version 3.1.
import * as Type from 'typebox';
import { finish } from '../../base/collections/steps.ts';
import { describeOperations } from './openapi.ts';
import { HOST_LIST_OPERATIONS } from '../operations/host-lists.ts';
import { IP_OPERATIONS } from '../operations/ip.ts';
import { SERVICE_OPERATIONS } from '../operations/service.ts';
import { type Json, SchemaNames } from './schema-names.ts';
import { Allocation, DualAllocation } from '../schema.ts';

/** One type for a response with or without `addresses`, because a union is awkward in languages such as Go. */
const AllocateResponse = Type.Object({
  ...Allocation.properties,
  addresses: Type.Optional(DualAllocation.properties.addresses),
});

const OPERATIONS = {
  ...IP_OPERATIONS,
  '/api/v1/ip/allocate': {
    post: { ...IP_OPERATIONS['/api/v1/ip/allocate'].post, responses: { 200: AllocateResponse, 201: AllocateResponse } },
  },
  ...HOST_LIST_OPERATIONS,
  '/api/v1/health': SERVICE_OPERATIONS['/api/v1/health'],
} as const;

/** @param version the version of ippool @param root the path at which the client reaches the service */
export function hookDocument(version: string, root: string): object {
  const document = finish(describeOperations(OPERATIONS, new SchemaNames({ AllocateResponse }), version, root));
  const { info, paths, components } = document;
  return {
    ...document,
    openapi: '3.0.3',
    info: { ...info, license: { name: info.license.name } },
    paths: withOlderSchemas(paths),
    components: { ...components, schemas: mapValues(components.schemas, asOlder) },
  };
}

/** Converts every `schema` in a part of the document. */
function withOlderSchemas(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(withOlderSchemas);
  return mapValues(value, (inner, key) => (key === 'schema' ? asOlder(inner) : withOlderSchemas(inner)));
}

/**
 * Converts a schema to the dialect of OpenAPI 3.0. Patterns are left out, because Go cannot compile their lookarounds; each description
 * states the rule in words.
 */
function asOlder(schema: unknown): Json {
  const {
    $ref,
    anyOf,
    const: only,
    examples,
    items,
    properties,
    patternProperties,
    pattern: _,
    ...rest
  } = schema as Json;
  if ($ref !== undefined) return { $ref };
  return {
    ...(Array.isArray(anyOf) && asOlderUnion(anyOf.map(asOlder))),
    ...rest,
    ...(only !== undefined && { enum: [only] }),
    ...(Array.isArray(examples) && { example: examples[0] as unknown }),
    ...(items !== undefined && { items: asOlder(items) }),
    ...(properties !== undefined && { properties: mapValues(properties, asOlder) }),
    ...(patternProperties !== undefined && {
      additionalProperties: asOlder(Object.values(patternProperties as Json)[0]),
    }),
  };
}

/**
 * Version 3.0 has `nullable` instead of the type null. A union of constants becomes an `enum`. An empty member stands for the values that
 * the server merely tolerates. It is left out, because a generator would make the whole union untyped.
 */
function asOlderUnion(members: readonly Json[]): Json {
  const others = members.filter((member) => member.type !== 'null' && Object.keys(member).length > 0);
  const [first] = others;
  const nullable = members.some(({ type }) => type === 'null') && { nullable: true };
  if (others.every((each) => each.enum !== undefined && each.type === first?.type)) {
    return { ...first, enum: others.flatMap((each) => each.enum), ...nullable };
  }
  return { ...(others.length === 1 ? first : { anyOf: others }), ...nullable };
}

function mapValues(object: unknown, convert: (value: unknown, key: string) => unknown): Json {
  return Object.fromEntries(Object.entries(object as Json).map(([key, value]) => [key, convert(value, key)]));
}
