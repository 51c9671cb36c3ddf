import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { clientsOf } from '../clients.ts';

/** A message, an enum, or a service in protos.json, the form that protobuf.js gives to protocol files. */
interface Definition {
  readonly nested?: Readonly<Record<string, Definition>>;
  readonly values?: Readonly<Record<string, number>>;
  readonly fields?: Readonly<
    Record<string, { readonly type: string; readonly rule?: string; readonly keyType?: string }>
  >;
  readonly methods?: Readonly<
    Record<
      string,
      { readonly requestType: string; readonly responseType: string; readonly options?: Record<string, string> }
    >
  >;
}

export interface Route {
  /** Such as `Subnetworks` and `List`. */
  readonly service: string;
  readonly method: string;
  readonly requestType: string;
  readonly responseType: string;
  /** Matches the verb of HTTP, a space, and the path. */
  readonly pattern: RegExp;
}

/** The JSON of scalars: https://protobuf.dev/programming-guides/json/ */
const SCALARS: Readonly<Record<string, string>> = {
  string: 'string',
  bytes: 'string',
  int64: 'string',
  uint64: 'string',
  int32: 'number',
  uint32: 'number',
  bool: 'boolean',
};

/** The routes and the messages of one API, as Google publishes them in its client. */
export class Protocol {
  readonly #types: Readonly<Record<string, Definition>>;
  readonly #routes: readonly Route[];

  /** @param namespace such as `google.cloud.compute.v1` */
  constructor(client: string, namespace: string) {
    const file = clientsOf('google').resolve(`${client}/build/protos/protos.json`);
    const root = JSON.parse(readFileSync(file, 'utf8')) as Definition;
    this.#types = namespace.split('.').reduce((outer, name) => outer.nested![name]!, root).nested!;
    this.#routes = Object.entries(this.#types).flatMap(([service, { methods = {} }]) =>
      Object.entries(methods).flatMap(([method, { requestType, responseType, options = {} }]) =>
        ['get', 'post', 'patch', 'delete'].flatMap((verb) => {
          const template = options[`(google.api.http).${verb}`];
          return template ? { service, method, requestType, responseType, pattern: patternOf(verb, template) } : [];
        }),
      ),
    );
  }

  findRoute(verb: string, path: string): Route | undefined {
    return this.#routes.find(({ pattern }) => pattern.test(`${verb} ${path}`));
  }

  /** The type of a field of a message; undefined if it has no such field. */
  typeOf(message: string, field: string): string | undefined {
    return this.#types[message]?.fields?.[field]?.type;
  }

  /** Asserts that JSON is of a type: each member is a field, and has the type of that field. */
  assertIs(type: string, value: unknown, outer = ''): void {
    if (type in SCALARS) {
      assert.equal(typeof value, SCALARS[type], `${JSON.stringify(value)} is no ${type}`);
      return;
    }
    // An enum is declared in the message that has it.
    const values = this.#types[outer]?.nested?.[type]?.values;
    if (values) {
      assert.ok(String(value) in values, `${String(value)} is no ${type}`);
      return;
    }
    for (const [name, member] of Object.entries(value as object)) {
      const field = this.#types[type]?.fields?.[name];
      assert.ok(field, `${type} has no field ${name}`);
      assert.equal(Array.isArray(member), field.rule === 'repeated', `${type}.${name}`);
      const items = field.rule === 'repeated' || field.keyType ? Object.values(member as object) : [member];
      for (const each of items) this.assertIs(field.type, each, type);
    }
  }
}

/** A variable is `{name}` for one segment, or `{name=segments}` with a star for each that varies. */
function patternOf(verb: string, template: string): RegExp {
  const path = template.replace(/\{\w+(?:=([^}]+))?\}/g, (_, segments: string | undefined) => segments ?? '*');
  return new RegExp(`^${verb.toUpperCase()} ${path.replaceAll('*', '[^/]+')}$`);
}
