import type { PlanRequest } from '../../client/client.ts';
import { listOf, type Texts } from '../settings/setting.ts';

const DIMENSIONS = ['region', 'environment', 'account'] as const;
/** Leaves room in a name of 64 characters for a region, an environment, and a number. */
const NAME_LENGTH = 32;

/** Builds the request for a plan. Its networks get the gateway of "Add a network". */
export function planRequestOf(texts: Texts, rows: readonly Texts[]): PlanRequest {
  const { container = '', name, vrf } = texts;
  const blueprint = DIMENSIONS.flatMap((dimension) => {
    const values = listOf(texts[dimension] ?? '');
    return values.length === 0 ? [] : [{ [dimension]: values }];
  });

  const suggested = suggestedNamesOf(rows, name);
  const requirements = rows.map(({ purpose = '', name: typed = '', ...numbers }, index) => ({
    purpose: purpose.trim(),
    name: typed.trim() || (suggested[index] ?? ''),
    gateway: 'first' as const,
    ...Object.fromEntries(
      Object.entries(numbers).flatMap(([field, text]) => (text ? [[field, Number(text)] as const] : [])),
    ),
  }));

  return {
    container: container.trim(),
    ...(name && { name: name.trim() }),
    ...(vrf && { vrf: vrf.trim() }),
    ...(blueprint.length > 0 && { blueprint }),
    requirements,
  };
}

/**
 * Returns a name for each requirement, made from its purpose. The second `web` is `web2`, because the copies of the first are `web-1`, …
 *
 * @param planName is avoided, because a new container gets it
 */
export function suggestedNamesOf(rows: readonly Texts[], planName = ''): string[] {
  const used = new Set([planName.trim(), ...rows.map(({ name = '' }) => name.trim())]);
  return rows.map(({ purpose = '', name = '' }) => {
    if (name.trim() !== '') return name.trim();

    const unaccented = purpose.normalize('NFKD').replaceAll(/\p{Mark}/gu, '');
    const words = unaccented.slice(0, NAME_LENGTH).match(/[a-z\d]+(?:[._][a-z\d]+)*/gi);
    const base = words?.join('-') ?? 'network';
    let free = base;
    for (let nth = 2; used.has(free); nth++) free = `${base}${nth}`;
    used.add(free);
    return free;
  });
}
