import { useState } from 'preact/hooks';
import type { AllocationChange, Client, NetworkAllocation } from '../../client/client.ts';
import { formatRoughDuration } from '../../base/duration.ts';
import { HOUR_SECONDS } from '../../base/time-units.ts';
import { userLabelsOf } from '../../core/own-labels.ts';
import type { PageProps } from '../page.ts';
import { CurlCommand, Dialog, Field, formatLabels, LocalTime } from '../parts.tsx';
import { useLabelChange } from '../settings/label-change.tsx';
import { creationBodyOf, fieldProblemOf, type FormSetting } from '../settings/setting.ts';
import { SettingField } from '../settings/setting-field.tsx';
import { formatAllocation } from './addresses.ts';
import { changeByVm } from './by-vm.ts';
import { DryRun, isGone } from './dry-run.tsx';

interface FormProps {
  readonly client: Client;
  readonly allocations: readonly NetworkAllocation[];
  readonly onClose: () => void;
}

/** Updates the allocations after a dry run for all of them, so that a change which is invalid for one is applied to none. */
async function updateAll(
  client: Client,
  allocations: readonly NetworkAllocation[],
  change: AllocationChange,
): Promise<void> {
  for (const { id } of allocations) {
    await client.allocations.previewUpdate(id, change).catch((error: unknown) => {
      if (!isGone(error)) throw error;
    });
  }
  await changeByVm(client, allocations, (id, also) => client.allocations.update(id, change, { also }));
}

const titleOf = (verb: string, [first, ...others]: readonly NetworkAllocation[]) =>
  others.length === 0 ? `${verb} ${first ? formatAllocation(first) : ''}` : `${verb} ${others.length + 1} allocations`;

export function Release({ client, allocations, onClose }: FormProps) {
  const [first] = allocations;
  return (
    <Dialog
      title={`${titleOf('Release', allocations)}?`}
      action="Release"
      isDangerous
      onClose={onClose}
      onSubmit={() => changeByVm(client, allocations, (id, also) => client.allocations.release(id, { also }))}
    >
      <DryRun
        of={allocations}
        effect={async ({ id }) => {
          const { cooldown_seconds: seconds } = await client.allocations.previewRelease(id);
          return seconds > 0 ? `free for others in ${formatRoughDuration(seconds)}` : 'free for others at once';
        }}
      />
      <CurlCommand method="POST" path={`/api/v1/allocations/${first?.id ?? ''}/release`} />
    </Dialog>
  );
}

const RENEWAL: FormSetting = {
  name: 'ttl',
  label: 'Hours from now',
  kind: 'duration',
  unit: HOUR_SECONDS,
  example: 'as long as before',
};

export function Renew({ client, allocations, onClose }: FormProps) {
  const [lease, setLease] = useState('');
  const body = lease.trim() === '' ? undefined : creationBodyOf([RENEWAL], { ttl: lease });
  const [first] = allocations;

  return (
    <Dialog
      title={titleOf('Renew', allocations)}
      action="Renew"
      onClose={onClose}
      onSubmit={() => changeByVm(client, allocations, (id, also) => client.allocations.renew(id, body, { also }))}
    >
      <SettingField setting={RENEWAL} text={lease} onInput={setLease} />
      {!fieldProblemOf(RENEWAL, lease) && (
        <DryRun
          of={allocations}
          input={lease}
          effect={async ({ id }) => {
            const { expires_at, limited_ttl } = await client.allocations.previewRenew(id, body);
            return (
              <>
                {expires_at === null ? (
                  'never ends'
                ) : (
                  <>
                    ends <LocalTime at={expires_at} hasDay />
                  </>
                )}
                {limited_ttl !== undefined && `: its pool permits ${formatRoughDuration(limited_ttl)}`}
              </>
            );
          }}
        />
      )}
      <CurlCommand method="POST" path={`/api/v1/allocations/${first?.id ?? ''}/renew`} {...(body && { body })} />
    </Dialog>
  );
}

/** Adds a tag to several allocations. */
function AddTag({ client, allocations, onClose }: FormProps) {
  const [text, setText] = useState('');
  const tag = text.trim();
  const body = { tag_changes: { add: tag === '' ? [] : [tag] } };
  const [first] = allocations;

  return (
    <Dialog
      title={titleOf('Tag', allocations)}
      action="Add"
      onClose={onClose}
      onSubmit={() => updateAll(client, allocations, body)}
    >
      <Field label="Tag" value={text} onInput={setText} placeholder="rack-7" isRequired />
      <DryRun
        of={allocations}
        input={tag}
        effect={async (one) => (await client.allocations.previewUpdate(one.id, body)).tags.join(', ')}
      />
      <CurlCommand method="PATCH" path={`/api/v1/allocations/${first?.id ?? ''}`} body={body} />
    </Dialog>
  );
}

/** Sets and removes labels of several allocations. */
function ChangeLabels({ client, allocations, onClose }: FormProps) {
  const [change, fields] = useLabelChange(allocations);
  const body = { ...(change && { label_changes: change }) };
  const [first] = allocations;
  return (
    <Dialog
      title={titleOf('Label', allocations)}
      action="Save"
      isReady={change !== undefined}
      onClose={onClose}
      onSubmit={() => updateAll(client, allocations, body)}
    >
      {fields}
      <DryRun
        of={allocations}
        input={JSON.stringify(change ?? {})}
        effect={async (one) =>
          formatLabels(userLabelsOf(change ? await client.allocations.previewUpdate(one.id, body) : one)) || 'no labels'
        }
      />
      <CurlCommand method="PATCH" path={`/api/v1/allocations/${first?.id ?? ''}`} body={body} />
    </Dialog>
  );
}

const FORMS = { Release, Renew, Tag: AddTag, Labels: ChangeLabels } as const;

/**
 * Provides the actions for the selected rows of a list.
 *
 * @returns a function that renders the buttons, or undefined if the user may change nothing; and the open dialog
 */
export function useSelectionActions({ client, can }: Pick<PageProps, 'client' | 'can'>) {
  const [form, setForm] = useState<{ readonly name: keyof typeof FORMS; readonly of: readonly NetworkAllocation[] }>();
  const buttonsFor = (of: readonly NetworkAllocation[]) => {
    const button = (name: keyof typeof FORMS) => (
      <button type="button" class={name === 'Release' ? 'danger' : ''} onClick={() => setForm({ name, of })}>
        {name}
      </button>
    );
    return (
      <>
        {of.every(({ expires_at }) => expires_at !== null) && button('Renew')}
        {can('operate') && button('Tag')}
        {can('operate') && button('Labels')}
        {button('Release')}
      </>
    );
  };
  const Form = form && FORMS[form.name];
  const dialog = Form && <Form client={client} allocations={form.of} onClose={() => setForm(undefined)} />;
  return [can('allocate') ? buttonsFor : undefined, dialog] as const;
}
