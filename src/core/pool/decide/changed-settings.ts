interface Settings {
  readonly meta?: object;
}

/** The names of the settings that differ, including those in `meta`. The audit log shows them; replay ignores them. */
export function changedSettings(before: Settings, after: Settings): string[] {
  const old = flat(before);
  const next = flat(after);
  return Object.keys({ ...old, ...next }).filter((name) => JSON.stringify(old[name]) !== JSON.stringify(next[name]));
}

function flat({ meta, ...settings }: Settings): Readonly<Record<string, unknown>> {
  return { ...settings, ...meta };
}
