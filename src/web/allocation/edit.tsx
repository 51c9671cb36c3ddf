import { useState } from 'preact/hooks';
import type { Client, NetworkAllocation } from '../../client/client.ts';
import { userLabelsOf } from '../../core/own-labels.ts';
import { renamingHintOf } from '../allocations/name.tsx';
import { CurlCommand, Dialog, Field } from '../parts.tsx';
import { formatAllocation } from '../allocations/addresses.ts';
import { changesBetweenLabels, LABELS_SETTING, labelsIn } from '../settings/label-change.tsx';
import { SettingField } from '../settings/setting-field.tsx';
import { textsOf } from '../settings/setting.ts';

export interface AllocationFormProps {
  readonly client: Client;
  readonly allocation: NetworkAllocation;
  readonly onClose: () => void;
}

const tagsIn = (text: string): string[] => text.split(',').flatMap((tag) => tag.trim() || []);

/** The dialog that edits an allocation. It saves only what the user has changed, so that it does not undo the changes of others. */
export function EditAllocation({ client, allocation, onClose }: AllocationFormProps) {
  const { id } = allocation;
  const [before] = useState({
    hostname: allocation.hostname,
    mac: allocation.mac ?? '',
    description: allocation.description,
    tags: allocation.tags.join(', '),
    labels: textsOf([LABELS_SETTING], { labels: userLabelsOf(allocation) }).labels ?? '',
  });
  const [hostname, setHostname] = useState(before.hostname);
  const [mac, setMac] = useState(before.mac);
  const [description, setDescription] = useState(before.description);
  const [tags, setTags] = useState(before.tags);
  const [labels, setLabels] = useState(before.labels);

  const body = {
    ...(hostname !== before.hostname && { hostname }),
    ...(mac !== before.mac && { mac: mac.trim() }),
    ...(description !== before.description && { description }),
    ...(tags !== before.tags && { tag_changes: changesBetweenTags(tagsIn(before.tags), tagsIn(tags)) }),
    ...(labels !== before.labels && { label_changes: changesBetweenLabels(labelsIn(before.labels), labelsIn(labels)) }),
  };

  return (
    <Dialog
      title={`Edit ${formatAllocation(allocation)}`}
      action="Save"
      input={JSON.stringify([hostname, mac, description, tags, labels])}
      dryRun={({ allocations }) => allocations.previewUpdate(id, body)}
      onClose={onClose}
      onSubmit={() => client.allocations.update(id, body)}
    >
      <Field
        label="Name"
        value={hostname}
        onInput={setHostname}
        placeholder="web-1.example.net"
        hint={renamingHintOf(allocation.host, before.hostname, hostname)}
      />
      <Field
        label="MAC"
        value={mac}
        onInput={setMac}
        placeholder="52:54:00:12:34:56"
        hint={
          allocation.vm_id !== null && before.mac !== ''
            ? 'The other addresses of this NIC get the same MAC.'
            : undefined
        }
      />
      <Field label="Description" value={description} onInput={setDescription} />
      <Field label="Tags" value={tags} onInput={setTags} placeholder="web, rack-7" />
      <SettingField setting={LABELS_SETTING} text={labels} onInput={setLabels} />
      <CurlCommand method="PATCH" path={`/api/v1/allocations/${id}`} body={body} />
    </Dialog>
  );
}

function changesBetweenTags(before: readonly string[], after: readonly string[]) {
  return {
    add: [...new Set(after)].filter((tag) => !before.includes(tag)),
    remove: before.filter((tag) => !after.includes(tag)),
  };
}

/** The dialog that assigns an allocation to a VM. Taking it from another VM requires the user's confirmation. */
export function GiveTo({ client, allocation, onClose }: AllocationFormProps) {
  const { id, vm_id: owner } = allocation;
  const [vm, setVm] = useState('');
  const [isForced, setForced] = useState(false);
  const body = { vm_id: vm.trim(), ...(isForced && { force: true }) };

  return (
    <Dialog
      title={`Give ${formatAllocation(allocation)} to a VM`}
      action="Give"
      input={JSON.stringify(body)}
      dryRun={({ allocations }) => allocations.previewUpdate(id, body)}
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
