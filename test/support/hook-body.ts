/** A saved response with one address, as the hook keeps it. */
export function savedResponse(allocation: object): string {
  return JSON.stringify({ results: [{ allocation }] });
}

/**
 * Returns the body of a start or an offer by config/vm-hook.sh.
 *
 * @param files the contents by name, which are sent unless `fields.files` is `names`
 */
export function hookBody(
  fields: Readonly<Record<string, string>>,
  files: Readonly<Record<string, string>> = {},
): string {
  const form = new URLSearchParams({ host: 'hv1', files: 'all', folder: '/hook', ...fields });
  const names = Object.keys(files).map((name) => `./${name}`);
  const contents = Object.entries(files).map(([name, content]) => `./${name}:${content}`);
  return [form, ...names, ...(form.get('files') === 'all' ? contents : [])].join('\n');
}

/** Returns a file for each allocation, by its name. */
export function savedFiles(allocations: readonly { vm_id: string; ip: string }[]): Record<string, string> {
  return Object.fromEntries(allocations.map((each) => [`${each.vm_id},${each.ip},0.json`, savedResponse(each)]));
}
