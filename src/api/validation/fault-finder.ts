import { Compile, type Validator } from 'typebox/schema';

export interface SchemaError {
  /** A JSON pointer, such as `/requests/3/vm_id`. */
  readonly instancePath: string;
  readonly params: object;
}

/** The keywords of a schema that are needed to locate a value and to describe its rule. */
export interface Described {
  readonly description?: string;
  readonly pattern?: string;
  readonly properties?: Readonly<Record<string, Described>>;
  readonly items?: Described;
  readonly maxItems?: number;
  readonly anyOf?: readonly Described[];
}

/** Lists with more entries are searched with a compiled check. */
const LONG_LIST = 100;

/**
 * Finds an error in an invalid value. To list errors, TypeBox interprets the schema, which is far slower than its compiled check: a second
 * for 50,000 entries. So TypeBox is given a copy of the value in which each long list has only one entry, an invalid one if possible.
 */
export class FaultFinder {
  readonly #entryChecks = new Map<Described, Validator>();

  firstError(validator: Pick<Validator, 'Errors'>, schema: Described, value: unknown): SchemaError | undefined {
    const indexes = new Map<string, number>();
    const tooLong: SchemaError[] = [];
    const shortened = this.#shorten(schema, value, '', indexes, tooLong);
    if (tooLong.length > 0) return tooLong[0];
    const [error] = validator.Errors(shortened)[1];
    if (!error) return validator.Errors(value)[1][0]; // the shortened copy cannot show a duplicate in a long list
    let instancePath = '';
    for (const step of error.instancePath.split('/').slice(1)) instancePath += `/${indexes.get(instancePath) ?? step}`;
    return { instancePath, params: error.params };
  }

  /**
   * @param indexes receives the index of the entry that is kept, by the path of its list
   * @param tooLong receives an error for each long list that has more entries than its schema allows
   */
  #shorten(
    schema: Described,
    value: unknown,
    path: string,
    indexes: Map<string, number>,
    tooLong: SchemaError[],
  ): unknown {
    if (typeof value !== 'object' || value === null) return value;

    const inner = (of: Described, step: string | number) =>
      this.#shorten(of, Reflect.get(value, step), `${path}/${step}`, indexes, tooLong);
    const options = schema.anyOf ?? [schema];

    if (!Array.isArray(value)) {
      const { properties = {} } = options.find((option) => option.properties) ?? {};
      const present = Object.entries(properties).filter(([name]) => Object.hasOwn(value, name));
      return present.length === 0
        ? value
        : { ...value, ...Object.fromEntries(present.map(([name, of]) => [name, inner(of, name)])) };
    }

    const { items, maxItems = Infinity } = options.find((option) => option.items) ?? {};
    if (!items) return value;
    if (value.length <= LONG_LIST) return value.map((_, index) => inner(items, index));
    if (value.length > maxItems) {
      tooLong.push({ instancePath: path, params: {} });
      return [];
    }

    // Of a long list, keep only the first invalid entry, or the first entry if all are valid.
    const check = this.#entryChecks.get(items) ?? Compile(items);
    this.#entryChecks.set(items, check);
    const index = Math.max(
      0,
      value.findIndex((entry) => !check.Check(entry)),
    );
    indexes.set(path, index);
    return [inner(items, index)];
  }
}
