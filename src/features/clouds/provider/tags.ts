// Helpers for providers that store all tags of a subnet in a single value, so that every change must replace the whole value.
import { type CreateSubnet, MARK_TAG, type TagSubnet } from '../drift/action.ts';
import { requireThat } from './cloud-rules.ts';

export type ProviderTags = Readonly<Record<string, string>>;
export type Tagging = Pick<TagSubnet, 'tags' | 'untags'>;

/**
 * Validates the tags of an action, each written as `key=value`.
 *
 * @throws PoolError `invalid_request` if a tag does not match `form`, or if the action sets or removes the mark
 */
export function requireTags(action: CreateSubnet | TagSubnet, form: RegExp, rule: string): void {
  const { tags = {}, untags = [] }: Tagging = action;
  requireThat(!untags.includes(MARK_TAG), 'untags', `set without ${MARK_TAG}, which is ippool's ownership mark`);
  for (const [key, value] of Object.entries(tags)) {
    requireThat(key !== MARK_TAG, 'tags', `set without ${MARK_TAG}, which is ippool's ownership mark`);
    requireThat(/^[^=]+$/.test(key), 'tags', 'set with names that are not empty and do not contain =');
    requireThat(form.test(`${key}=${value}`), 'tags', rule);
  }
}

/** Returns the tags after a change, or undefined if the change has no effect. */
export function retagged(current: ProviderTags, { tags = {}, untags = [] }: Tagging): ProviderTags | undefined {
  const entries = Object.entries({ ...current, ...tags }).filter(([key]) => !untags.includes(key));
  const isSame =
    entries.length === Object.keys(current).length && entries.every(([key, value]) => current[key] === value);
  return isSame ? undefined : Object.fromEntries(entries);
}

/** Formats a change of tags for a confirmation, such as `+env=prod -tier`. */
export function formatTagging({ tags = {}, untags = [] }: Tagging): string {
  return [...Object.entries(tags).map(([key, value]) => `+${key}=${value}`), ...untags.map((key) => `-${key}`)].join(
    ' ',
  );
}
