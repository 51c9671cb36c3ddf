import { isMarkLabel, MAX_LABELS } from '../../marks.ts';
import { MARK_TAG } from '../action.ts';
import { digestOf } from '../digest.ts';
import type { Observation, Resource } from '../resource.ts';

// The names and labels of the plan have stricter rules than those of providers; see api/schema.ts and api/schemas/metadata.ts.

const NAME_LENGTH = 64;
const SUFFIX_LENGTH = 6;
const VALID_NAME = /^[A-Za-z0-9](?:[A-Za-z0-9._-]{0,62}[A-Za-z0-9])?$/;
const LABEL_NAME = /^[A-Za-z0-9](?:[A-Za-z0-9._/-]{0,61}[A-Za-z0-9])?$/;
const LABEL_VALUE = /^[^\p{C}\u2028\u2029\ufffd]{0,255}$/u;

/** A name of a network or VRF that is as close to a text as the rules permit; undefined: it has no letter or digit of ASCII. */
export function toName(text: string): string | undefined {
  if (VALID_NAME.test(text)) return text;
  const name = /[A-Za-z0-9](?:.*[A-Za-z0-9])?/.exec(text.replace(/[^\w.]+/g, '-'))?.[0];
  return name === undefined || name.length <= NAME_LENGTH ? name : withSuffix(name, text);
}

/** The names that one CIDR of a resource may have in the plan: its own, or that with a suffix if its VRF has the name already. */
export function namesOf({ key, resource }: Observation, cidr: string): readonly string[] {
  const name = resource.name === undefined ? undefined : toName(resource.name);
  return name === undefined ? [] : [name, withSuffix(name, `${key} ${cidr}`)];
}

function withSuffix(name: string, source: string): string {
  return `${name.slice(0, NAME_LENGTH - SUFFIX_LENGTH - 1)}-${digestOf(source).slice(-SUFFIX_LENGTH)}`;
}

/** The tags that can be labels, up to {@link MAX_LABELS} by name. That leaves out those of AWS itself, such as `aws:createdBy`, and our marks. */
export function labelsOf({ name, tags = {} }: Resource): [name: string, value: string][] {
  return Object.entries(tags)
    .filter(([tag, value]) => LABEL_NAME.test(tag) && LABEL_VALUE.test(value) && !(tag === 'Name' && value === name))
    .filter(([tag]) => tag !== MARK_TAG && !isMarkLabel(tag))
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .slice(0, MAX_LABELS);
}
