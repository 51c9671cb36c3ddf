import { isRequestName } from './intent.ts';
import { AllocationRow, NetworkRow } from '../schemas/imports.ts';

interface Described {
  readonly properties?: Readonly<Record<string, Described>>;
  readonly items?: Described;
  readonly anyOf?: readonly Described[];
}

/**
 * Creates a test for the keys that the parser must keep even among thousands of unknown ones: keys that the body or an import row declares
 * at any depth, and keys that would change the result, such as a filter or a dry run.
 */
export function essentialNames(body: object): (name: string) => boolean {
  let declared: ReadonlySet<string> | undefined;
  return (name) => {
    declared ??= new Set([body, NetworkRow, AllocationRow].flatMap(namesIn));
    return declared.has(name) || isRequestName(name);
  };
}

function namesIn(schema: object): string[] {
  const { properties = {}, items, anyOf = [] } = schema as Described;
  const inner = [...Object.values(properties), ...(items ? [items] : []), ...anyOf];
  return [...Object.keys(properties), ...inner.flatMap(namesIn)];
}
