import type { ComponentChildren } from 'preact';
import { Check, Dropdown, Field } from '../parts.tsx';
import { fieldProblemOf, type FormSetting } from './setting.ts';

interface SettingProps {
  readonly setting: FormSetting;
  readonly text: string | undefined;
  readonly onInput: (text: string) => void;
  readonly isRequired?: boolean;
}

/** The field that suits the kind of a setting. */
export function SettingField({ setting, text = '', onInput, isRequired = false }: SettingProps) {
  const { name, label, kind, choices, example, hint, isAlwaysSet } = setting;
  if (kind === 'flag') {
    return (
      <Check
        name={name}
        label={label}
        hint={hint}
        isChecked={text === 'true'}
        onChange={(isOn) => onInput(String(isOn))}
      />
    );
  }

  if (choices) {
    const unset = isAlwaysSet ? text === '' && { '': 'Default' } : { '': 'Not set' };
    return (
      <Dropdown<string> name={name} label={label} value={text} options={{ ...unset, ...choices }} onChange={onInput} />
    );
  }

  if (kind !== 'labels' && kind !== 'routes') {
    return (
      <Field
        name={name}
        label={label}
        hint={hint}
        problem={fieldProblemOf(setting, text)}
        isRequired={isRequired}
        onInput={onInput}
        value={text}
        placeholder={example}
      />
    );
  }

  return (
    <Field
      name={name}
      label={`${label}, one on each line`}
      value={text}
      onInput={onInput}
      placeholder={example}
      isMultiline
    />
  );
}

interface FoldedProps {
  readonly title: string;
  /** A short description of the contents, shown beside the title. */
  readonly summary: string;
  readonly children: ComponentChildren;
}

/** A section of a form that is collapsed by default. */
export function Folded({ title, summary, children }: FoldedProps) {
  return (
    <details class="folded">
      <summary>
        {title} <small>{summary}</small>
      </summary>
      {children}
    </details>
  );
}
