import { useState } from 'preact/hooks';
import { userLabelsOf } from '../../core/own-labels.ts';
import { Check } from '../parts.tsx';
import { type FormSetting, updateBodyOf } from './setting.ts';
import { SettingField } from './setting-field.tsx';

type Labels = Readonly<Record<string, string>>;
type Labeled = Parameters<typeof userLabelsOf>[0];

export const LABELS_SETTING: FormSetting = { name: 'labels', label: 'Labels', kind: 'labels', example: 'team=web' };

/** Parses the text of the field {@link LABELS_SETTING}. */
export function labelsIn(text = ''): Labels {
  return (updateBodyOf([LABELS_SETTING], { labels: text }).labels ?? {}) as Labels;
}

/** The labels to add or overwrite, and the keys to remove. All other labels stay. */
export interface LabelChange {
  readonly set: Labels;
  readonly removed: readonly string[];
}

/** Returns only the labels of users, because the service keeps its own marks. */
export function labelsAfter(labeled: Labeled, { set, removed }: LabelChange): Labels {
  const kept = Object.entries(userLabelsOf(labeled)).filter(([key]) => !removed.includes(key));
  return { ...Object.fromEntries(kept), ...set };
}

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
  const change: LabelChange = { set: labelsIn(text), removed };
  return [text.trim() === '' && removed.length === 0 ? undefined : change, fields] as const;
}
