import { useState } from 'preact/hooks';
import { type LabelChanges, type Labeled, userLabelsOf } from '../../core/own-labels.ts';
import { Check } from '../parts.tsx';
import { type FormSetting, updateBodyOf } from './setting.ts';
import { SettingField } from './setting-field.tsx';

type Labels = Readonly<Record<string, string>>;

export const LABELS_SETTING: FormSetting = { name: 'labels', label: 'Labels', kind: 'labels', example: 'team=web' };

/** Parses the text of the field {@link LABELS_SETTING}. */
export function labelsIn(text = ''): Labels {
  return (updateBodyOf([LABELS_SETTING], { labels: text }).labels ?? {}) as Labels;
}

/** Returns the changes that turn some labels into others. */
export function changesBetweenLabels(before: Labels, after: Labels): LabelChanges {
  const removed = Object.keys(before).filter((key) => !Object.hasOwn(after, key));
  const set = Object.entries(after).filter(([key, value]) => value !== before[key]);
  return { ...removalOf(removed), ...Object.fromEntries(set) };
}

const removalOf = (keys: readonly string[]): LabelChanges => Object.fromEntries(keys.map((key) => [key, null]));

/**
 * Lets the user change the labels of several rows.
 *
 * @returns the change, which is undefined until the user has entered one, and the form fields to render
 */
export function useLabelChange(rows: readonly Labeled[]) {
  const [text, setText] = useState('');
  const [removed, setRemoved] = useState<readonly string[]>([]);
  const keys = [...new Set(rows.flatMap((row) => Object.keys(userLabelsOf(row))))].sort();
  const fields = (
    <>
      <SettingField setting={{ ...LABELS_SETTING, label: 'Labels to set' }} text={text} onInput={setText} />
      {keys.map((key) => (
        <Check
          key={key}
          label={`Remove the label ${key}`}
          isChecked={removed.includes(key)}
          onChange={(isOn) => setRemoved(isOn ? [...removed, key] : removed.filter((each) => each !== key))}
        />
      ))}
    </>
  );
  const change: LabelChanges = { ...removalOf(removed), ...labelsIn(text) };
  return [text.trim() === '' && removed.length === 0 ? undefined : change, fields] as const;
}
