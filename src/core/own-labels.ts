/*
 * A mark is a fact that ippool records about an allocation or a network for its own decisions. Marks are stored, exported, and
 * shown among the labels and tags of users, and only this file knows under which names.
 *
 * A request replaces the labels of users, but changes a mark only if it names it. So a program may send back the labels that it
 * has read, with or without the marks. A mark that a request names with an empty value is removed.
 */

import { changeList, type EntryChanges, type ListChange, withinLimit } from '../base/collections/list-change.ts';

type Labels = Readonly<Record<string, string>>;
type Label = readonly [name: string, value: string];
/** Stored metadata, or an allocation or network as the API shows it. */
export type Labeled = { readonly labels?: Labels | undefined } | undefined;

interface Marks {
  /** The position of an allocation's NIC in the declaration of its VM, from 0. */
  readonly position: number;
  /** The instance that declared the VM last, such as one resource in the state of Terraform. */
  readonly instance: string;
  /** The position of the NIC among those that an import has named for its VM, from 0. */
  readonly importedPosition: number;
  /** The name by which the last request has called the NIC, if that is not its stored name. It may be empty. */
  readonly calledAs: string;
  /** An agent added this address to a linked VM, which is a VM that a user entered under another ID than its UUID (pool/owner/link.ts). */
  readonly addedByAgent: true;
  /** A CNI attachment made this allocation. An allocation without this mark is kept when its last attachment is removed. */
  readonly addedByCni: true;
  /**
   * Set if a hook's start has chosen this address. The hook may release it without a `destroy` while it is `allocated`, which
   * config/vm-hook.sh looks for too. It is `kept` once a user has asked for the address by name.
   */
  readonly byHook: 'allocated' | 'kept';
  /** The host's own token has reported that the VM has stopped, so the token of another host may start it. */
  readonly isStopped: true;
  /** The description of each CNI attachment that uses the address, by its key. */
  readonly attachments: ReadonlyMap<string, string>;
  /** The guest whose attachments share the address. */
  readonly attachedGuest: string;
  /** A hash of the ID of the machine on which CNI or vm-run.sh has last started the guest. It tells apart hosts that have one name. */
  readonly machine: string;
  /** The workloads of OVN-Kubernetes that use the address; at most {@link MAX_OVN_REFERENCES}. */
  readonly ovnReferences: readonly OvnReference[];
  /** The name that OVN-Kubernetes uses for the owner of the address, such as a VM. */
  readonly ovnOwner: string;
  /** The full name of an OVN network whose name is shortened. */
  readonly ovnName: string;
  /** The status of an address in NetBox's API, unless it is `active`. */
  readonly netboxStatus: string;
  /** Set if a NetBox client has posted this network: `adopted` if the network already existed in ippool, and `created` otherwise. */
  readonly netboxPosted: 'created' | 'adopted';
  /** The gateway that an adopted network had before a NetBox client posted one: an address, or `none`. */
  readonly netboxOwnGateway: string;
  /** DotMac's `network_name`, if it contains spaces, which our names cannot. */
  readonly dotmacName: string;
  /** The only host on which this network exists. */
  readonly localTo: string;
  /** The DNS domain that contains only this network's VMs. Hosts that join inherit it, unless the network has another domain by then. */
  readonly dedicatedDomain: string;
  /** The IDs of the networks in which hooks allocate instead when this one is full. Together, they must fit into one label. */
  readonly alternatives: readonly string[];
  /** The CIDR that this network had before a split left VMs in its other parts. */
  readonly splitFrom: string;
}

/** Changes to marks. An undefined value leaves a mark unchanged, and null removes it. */
export type MarksChange = { readonly [Name in keyof Marks]?: Marks[Name] | null | undefined };

/** Sets single labels, or removes them with null. */
export type LabelChanges = EntryChanges;

export interface LabelsChange {
  /** Replaces the labels of users. Undefined leaves them unchanged, and null removes them all. */
  readonly labels?: Labels | null | undefined;
  /** Applied after `labels`. The labels that it does not name stay. */
  readonly labelChanges?: LabelChanges | undefined;
  readonly marks?: MarksChange | undefined;
}

/** A workload that uses an address. */
export interface OvnReference {
  /** The cluster's name, which contains no slash. */
  readonly cluster: string;
  readonly workload: string;
}

/** The maximum number of user labels. Marks have a separate limit, so that user labels can never crowd them out. */
export const MAX_LABELS = 32;
export const MAX_MARK_LABELS = 32;
/** The API's limit on tags. A network must stay within it, or its export could not be imported again. */
export const MAX_TAGS = 32;

/** How one mark is stored. */
interface Codec<Value> {
  readonly owns: (label: string) => boolean;
  readonly read: (labels: Labels) => Value | undefined;
  readonly write: (value: Value) => Label[];
}

function single<Value extends string | number>(name: string, parse: (text: string) => Value | undefined): Codec<Value> {
  return {
    owns: (label) => label === name,
    read: ({ [name]: value }) => (value === undefined ? undefined : parse(value)),
    write: (value) => [[name, String(value)]],
  };
}

function text(name: string): Codec<string> {
  return single(name, (value) => value);
}

function position(name: string): Codec<number> {
  return single(name, (value) => (/^\d{1,3}$/.test(value) ? Number(value) : undefined));
}

function flag(name: string, value: string): Codec<true> {
  return {
    owns: (label) => label === name,
    read: (labels) => labels[name] !== undefined || undefined,
    write: () => [[name, value]],
  };
}

/** A label holds 255 characters, so a longer text continues in the labels `NAME.2`, `NAME.3`, and so on. */
function longText(name: string): Codec<string> {
  return {
    owns: (label) => firstPartOf(label) === name,
    read: (labels) => {
      let value = labels[name];
      for (let part = 2; value !== undefined && labels[`${name}.${part}`] !== undefined; part++) {
        value += labels[`${name}.${part}`] ?? '';
      }
      return value;
    },
    write: (value) => partsOf(value).map((part, at) => [at === 0 ? name : `${name}.${at + 1}`, part]),
  };
}

function partsOf(value: string): string[] {
  return value.match(/.{1,255}/gs) ?? [];
}

/** Returns `NAME` for a continuation label such as `NAME.2`, and any other label's name unchanged. */
function firstPartOf(label: string): string {
  return label.startsWith('ovn/') ? label.replace(/\.\d+$/, '') : label;
}

const ATTACHMENT = 'ippool/cni.';
const ALTERNATIVES = 'ippool/alternatives';
/** There are two labels for references, because a VM has one reference on each side of a live migration. */
const REFERENCES: readonly Codec<string>[] = [longText('ovn/reference-1'), longText('ovn/reference-2')];
export const MAX_OVN_REFERENCES = REFERENCES.length;

/** Stored data and other programs depend on these names and values, so they never change. */
const CODECS: Readonly<{ [Name in keyof Marks]: Codec<Marks[Name]> }> = {
  position: position('ippool/nic'),
  importedPosition: position('ippool/imported-nic'),
  // An empty value would remove the label, and no NIC's name is a hyphen.
  calledAs: {
    ...single('ippool/nic-alias', (value) => (value === '-' ? '' : value)),
    write: (name) => [['ippool/nic-alias', name || '-']],
  },
  instance: text('ippool/instance'),
  addedByAgent: flag('ippool/added-by', 'agent'),
  byHook: single('ippool/hook', (value) => (value === 'allocated' ? value : 'kept')),
  isStopped: flag('ippool/stopped', 'true'),
  addedByCni: flag('ippool/cni', 'allocated'),
  attachments: {
    owns: (label) => label.startsWith(ATTACHMENT),
    read: (labels) => {
      const own = Object.entries(labels).filter(([label]) => label.startsWith(ATTACHMENT));
      return own.length > 0 ? new Map(own.map(([label, value]) => [label.slice(ATTACHMENT.length), value])) : undefined;
    },
    write: (attachments) => [...attachments].map(([key, description]) => [ATTACHMENT + key, description]),
  },
  attachedGuest: text('ippool/cni-guest'),
  machine: text('ippool/machine'),
  ovnReferences: {
    owns: (label) => REFERENCES.some(({ owns }) => owns(label)),
    read: (labels) => {
      const references = REFERENCES.flatMap(({ read }) => {
        const [, cluster, workload] = /^([^/]+)\/(.+)$/s.exec(read(labels) ?? '') ?? [];
        return cluster === undefined || workload === undefined ? [] : [{ cluster, workload }];
      });
      return references.length > 0 ? references : undefined;
    },
    write: (references) =>
      REFERENCES.flatMap(({ write }, at) => (references[at] ? write(referenceText(references[at])) : [])),
  },
  ovnOwner: longText('ovn/owner'),
  ovnName: text('ovn/network'),
  netboxStatus: text('ippool/netbox-status'),
  netboxPosted: single('ippool/netbox', (value) => (value === 'adopted' ? value : 'created')),
  netboxOwnGateway: text('ippool/netbox-gateway'),
  dotmacName: text('dotmac/name'),
  localTo: text('local-to'),
  splitFrom: text('ippool/split-from'),
  dedicatedDomain: text('ippool/dedicated-domain'),
  alternatives: {
    owns: (label) => label === ALTERNATIVES,
    read: (labels) => labels[ALTERNATIVES]?.split(' '),
    write: (ids) => [[ALTERNATIVES, ids.join(' ')]],
  },
};
const ALL_CODECS: readonly Pick<Codec<unknown>, 'owns'>[] = Object.values(CODECS);

function referenceText({ cluster, workload }: OvnReference): string {
  return `${cluster}/${workload}`;
}

/** Returns the value of a mark, or undefined if it is not set. */
export function markOf<Name extends keyof Marks>(labeled: Labeled, name: Name): Marks[Name] | undefined {
  return labeled?.labels && CODECS[name].read(labeled.labels);
}

/** Whether a label with this name stores a mark. */
export function isMarkLabel(label: string): boolean {
  return ALL_CODECS.some(({ owns }) => owns(label));
}

/** Returns the labels without the marks. Use it to copy labels to another network or to a provider, where most marks would be wrong. */
export function userLabelsOf(labeled: Labeled): Labels {
  return Object.fromEntries(Object.entries(labeled?.labels ?? {}).filter(([label]) => !isMarkLabel(label)));
}

/** The stored labels after a change. */
export function changeLabels(before: Labeled, { labels, labelChanges, marks = {} }: LabelsChange): Labels {
  const stored: Label[] = Object.entries(before?.labels ?? {});
  let after =
    labels === undefined
      ? stored
      : withRequested(
          stored.filter(([label]) => isMarkLabel(label)),
          labels ?? {},
        );
  if (labelChanges) after = withRequested(after, labelChanges);
  for (const name of Object.keys(marks) as (keyof Marks)[]) after = withMark(after, name, marks[name]);
  return Object.fromEntries(after);
}

function withRequested(kept: readonly Label[], requested: LabelChanges): Label[] {
  const isNamed = (label: string) =>
    Object.hasOwn(requested, label) || (isMarkLabel(label) && Object.hasOwn(requested, firstPartOf(label)));
  return [
    ...kept.filter(([label]) => !isNamed(label)),
    ...Object.entries(requested).flatMap(([label, value]): Label[] =>
      value === null || (value === '' && isMarkLabel(label)) ? [] : [[label, value]],
    ),
  ];
}

function withMark<Name extends keyof Marks>(
  labels: Label[],
  name: Name,
  value: Marks[Name] | null | undefined,
): Label[] {
  if (value === undefined) return labels;
  const { owns, write } = CODECS[name];
  return [...labels.filter(([label]) => !owns(label)), ...(value === null ? [] : write(value))];
}

export function countMarks(labeled: Labeled): number {
  return Object.keys(labeled?.labels ?? {}).filter(isMarkLabel).length;
}

/** The filter that lists the allocations of a CNI attachment. */
export function attachmentFilter(key: string): { readonly label: string } {
  return { label: ATTACHMENT + key };
}

/**
 * Returns a search text that occurs in a label of every allocation with this reference. An empty workload matches all workloads of the
 * cluster.
 */
export function ovnSearchText(reference: OvnReference): string {
  return partsOf(referenceText(reference))[0] ?? '';
}

// One mark is stored in tags instead of labels: the list of clusters that have registered an OVN network.

/** Each OVN network has a VRF of its own, because their subnets may overlap. In other VRFs, all tags belong to users. */
export const OVN_VRF_PREFIX = 'ovn-';
const CLUSTER_TAG = 'ovn:';

interface Tagged {
  readonly tags?: readonly string[] | undefined;
}

export interface TagsChange {
  /** Replaces the tags of users. Undefined leaves them unchanged. */
  readonly tags?: readonly string[] | undefined;
  /** Applied after `tags`. */
  readonly tagChanges?: ListChange | undefined;
  /** Replaces the list of clusters that have registered the network. Undefined leaves it unchanged. */
  readonly ovnClusters?: readonly string[] | undefined;
}

export function ovnClustersOf({ tags = [] }: Tagged): string[] {
  return tags.filter((tag) => tag.startsWith(CLUSTER_TAG)).map((tag) => tag.slice(CLUSTER_TAG.length));
}

/** Returns a list of tags after single changes. @throws PoolError `invalid_request` if there are too many */
export function withTagChanges(tags: Tagged['tags'], changes: ListChange | undefined): Tagged['tags'] {
  return changes ? withinLimit(changeList(tags, changes), Math.max(MAX_TAGS, tags?.length ?? 0), 'tags') : tags;
}

/** The stored tags of a network after a change. */
export function changeTags(
  vrf: string,
  before: Tagged,
  { tags: listed = before.tags, tagChanges, ovnClusters }: TagsChange,
): Tagged['tags'] {
  const tags = withTagChanges(listed, tagChanges);
  if (!vrf.startsWith(OVN_VRF_PREFIX)) return tags;
  const marks = (ovnClusters ?? ovnClustersOf(before)).map((cluster) => CLUSTER_TAG + cluster);
  const kept = (tags ?? []).filter((tag) => !ovnClusters || !tag.startsWith(CLUSTER_TAG) || marks.includes(tag));
  return [...kept, ...marks.filter((tag) => !kept.includes(tag))];
}
