// Turns the address tags of a node on and off. features/hypervisors/agent/proxmox/tag-writer.ts writes them.
import { type ProxmoxCluster, ProxmoxFiles } from '../../../features/hypervisors/agent/proxmox/cluster.ts';
import { tagsOf, type VmConfig } from '../../../features/hypervisors/agent/proxmox/config.ts';
import { isAddressTag, setAddressTags, writesTags } from '../../../features/hypervisors/agent/proxmox/tags.ts';
import type { Programs } from '../programs.ts';
import { planOf, type SetupStep, type StepPlan } from '../steps.ts';

const DRIFT_NOTE = 'Terraform sees the address tags as drift. Add ignore_changes = [tags] to the lifecycle of its VMs.';
const INHERITED_NOTE = 'Like the other nodes of its cluster, this node uses --tags.';

/**
 * @param wanted the value of `--tags`
 * @param isNew whether this node is set up for the first time. Without the flag, it then follows the other nodes
 */
export async function planAddressTags(
  cluster: ProxmoxCluster,
  programs: Programs,
  { wanted, isNew }: { readonly wanted: boolean | undefined; readonly isNew: boolean },
): Promise<StepPlan> {
  const files = new ProxmoxFiles();
  const { node, nodes } = cluster;
  const isOn = await writesTags(files, node);
  if (wanted === false) return planOf(removalSteps(cluster, programs, isOn));
  const isInherited =
    wanted === undefined && isNew && (await Promise.all(nodes.map((each) => writesTags(files, each)))).includes(true);
  if (isOn || !(wanted ?? isInherited)) return planOf([]);
  const run = () => files.shared.write(node, 'setting', 'tags', '');
  return {
    steps: [{ text: 'Show the addresses of VMs as tags', run }],
    notes: [...(isInherited ? [INHERITED_NOTE] : []), DRIFT_NOTE],
  };
}

function taggedVmsOf({ node, vms }: ProxmoxCluster): VmConfig[] {
  return vms.filter((config) => config.node === node && config.kind === 'VM' && tagsOf(config).some(isAddressTag));
}

function removalSteps(cluster: ProxmoxCluster, { environment }: Programs, isOn: boolean): SetupStep[] {
  const run = async () => {
    const files = new ProxmoxFiles();
    await files.shared.remove(cluster.node, 'setting', 'tags');
    // Read the VMs again, because the agent has been writing tags until now.
    const current = await files.cluster();
    for (const config of taggedVmsOf(current)) await setAddressTags(files, config, [], environment);
  };
  return isOn || taggedVmsOf(cluster).length > 0 ? [{ text: 'Remove the address tags from the VMs', run }] : [];
}
