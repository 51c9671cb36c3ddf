import { isMarkLabel, MAX_LABELS } from '../../../../core/own-labels.ts';
import { MARK_TAG } from '../action.ts';
import { toName, withSuffix } from '../../../observed/names.ts';
import type { Observation, Resource } from '../../../observed/resource.ts';

// The labels of the plan have stricter rules than the tags of providers; see api/schemas/metadata.ts.

const LABEL_NAME = /^[A-Za-z0-9](?:[A-Za-z0-9._/-]{0,61}[A-Za-z0-9])?$/;
const LABEL_VALUE = /^[^\p{C}\u2028\u2029\ufffd]{0,255}$/u;

/** Returns the names that one CIDR of a resource may have in the plan: the resource's name, and a suffixed name for when that is taken. */
export function candidateNamesOf({ key, resource }: Observation, cidr: string): readonly string[] {
  const name = resource.name === undefined ? undefined : toName(resource.name);
  return name === undefined ? [] : [name, withSuffix(name, `${key} ${cidr}`)];
}

/**
 * Returns the tags that are valid as labels: the first {@link MAX_LABELS}, sorted by name. This omits AWS's own tags, such as
 * `aws:createdBy`, ippool's marks, and a `Name` tag that repeats the resource's name.
 */
export function labelsOf({ name, tags = {} }: Resource): [name: string, value: string][] {
  return Object.entries(tags)
    .filter(([tag, value]) => LABEL_NAME.test(tag) && LABEL_VALUE.test(value) && !(tag === 'Name' && value === name))
    .filter(([tag]) => tag !== MARK_TAG && !isMarkLabel(tag))
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .slice(0, MAX_LABELS);
}
