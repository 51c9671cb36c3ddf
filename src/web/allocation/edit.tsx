import { useState } from 'preact/hooks';
import type { Client, NetworkAllocation } from '../../client/client.ts';
import { userLabelsOf } from '../../marks.ts';
import { CurlCommand, Dialog, Field } from '../parts.tsx';
import { formatAllocation } from '../allocations/addresses.ts';
import { SettingField } from '../settings/setting-field.tsx';
import { type FormSetting, textsOf, updateBodyOf } from '../settings/setting.ts';

const LABELS: FormSetting = { name: 'labels', label: 'Labels', kind: 'labels', example: 'team=web' };

interface FormProps {
  readonly client: Client;
  readonly allocation: NetworkAllocation;
  readonly onClose: () => void;
}

export function EditAllocation({ client, allocation, onClose }: FormProps) {
  const { id } = allocation;
  const [hostname, setHostname] = useState(allocation.hostname);
  const [mac, setMac] = useState(allocation.mac ?? '');
  const [description, setDescription] = useState(allocation.description);
  const [tags, setTags] = useState(allocation.tags.join(', '));
  const before = textsOf([LABELS], { labels: userLabelsOf(allocation) }).labels;
  const [labels, setLabels] = useState<string>();
  const list = tags.split(',').map((tag) => tag.trim());
  const body = {
    hostname,
    mac: mac.trim(),
    description,
    tags: list.filter((tag) => tag !== ''),
    // Labels are replaced as a whole, so they are sent only if the user has edited them. The service keeps its own marks among them.
    ...updateBodyOf([LABELS], { labels }),
  };
  const save = () => client.allocations.update(id, body);
  return (
    <Dialog title={`Edit ${formatAllocation(allocation)}`} action="Save" onClose={onClose} onSubmit={save}>
      <Field label="Name" value={hostname} onInput={setHostname} placeholder="web-1.example.net" />
      <Field label="MAC" value={mac} onInput={setMac} placeholder="52:54:00:12:34:56" />
      <Field label="Description" value={description} onInput={setDescription} />
      <Field label="Tags" value={tags} onInput={setTags} placeholder="web, rack-7" />
      <SettingField setting={LABELS} text={labels ?? before} onInput={setLabels} />
      <CurlCommand method="PATCH" path={`/api/v1/allocations/${id}`} body={body} />
    </Dialog>
  );
}

/** The dialog that assigns an allocation to a VM. Taking it from another VM requires the user's confirmation. */
export function GiveTo({ client, allocation, onClose }: FormProps) {
  const { id, vm_id: owner } = allocation;
  const [vm, setVm] = useState('');
  const [isForced, setForced] = useState(false);
  const body = { vm_id: vm.trim(), ...(isForced && { force: true }) };
  return (
    <Dialog
      title={`Give ${formatAllocation(allocation)} to a VM`}
      action="Give"
      onClose={onClose}
      onSubmit={() => client.allocations.update(id, body)}
    >
      <Field label="VM" value={vm} onInput={setVm} placeholder="vm-4711" isRequired />
      {owner !== null && (
        <label class="check">
          <input
            type="checkbox"
            checked={isForced}
            onChange={({ currentTarget }) => setForced(currentTarget.checked)}
          />
          <span class="text">Take it from {owner}, which may still use it</span>
        </label>
      )}
      <CurlCommand method="PATCH" path={`/api/v1/allocations/${id}`} body={body} />
    </Dialog>
  );
}
