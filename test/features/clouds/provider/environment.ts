/**
 * Sets variables of this process, which the SDKs of clouds read by themselves. Undefined removes one.
 *
 * @returns what restores them
 */
export function setEnvironment(variables: Readonly<Record<string, string | undefined>>): () => void {
  const previous = Object.fromEntries(Object.keys(variables).map((name) => [name, process.env[name]]));
  assign(variables);
  return () => assign(previous);
}

function assign(variables: Readonly<Record<string, string | undefined>>): void {
  for (const [name, value] of Object.entries(variables)) {
    if (value === undefined) Reflect.deleteProperty(process.env, name);
    else process.env[name] = value;
  }
}

/** Undefined for each variable of this process that begins like this: the developer's own account must stay out of a test. */
export function without(prefix: RegExp): Record<string, undefined> {
  return Object.fromEntries(Object.keys(process.env).flatMap((name) => (prefix.test(name) ? [[name, undefined]] : [])));
}

/** The variables that have a value, for another process. */
export function defined(variables: Readonly<Record<string, string | undefined>>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(variables).flatMap(([name, value]) => (value === undefined ? [] : [[name, value]])),
  );
}
