import type { LiveNode, MemberState } from '../membership.ts';
import type { Document, DocumentView, Engine } from './engine.ts';
import { REMOVED } from './fence.ts';
import { escapedName, FENCE, JOIN, NODE, textIn } from './names.ts';

/** What a node publishes about itself; see {@link ./registration.ts}. */
export interface PublishedNode extends LiveNode {
  /** The node's own etcd member, if it runs one and that member responds. */
  readonly member?: { readonly id: string; readonly state: MemberState };
}

/** Returns the registrations of all running nodes. */
export async function publishedNodes(view: DocumentView): Promise<PublishedNode[]> {
  return (await view.list(NODE)).flatMap((document) => publishedIn(document) ?? []);
}

/** Invalidates all further writes of a node, and deletes its registration. @returns whether the node was known */
export async function fenceOff(engine: Engine, node: string): Promise<boolean> {
  const fence = escapedName(FENCE, node);
  const view = await engine.view();
  const others = [escapedName(NODE, node), escapedName(JOIN, node)];
  const [writer, ...places] = await Promise.all([fence, ...others].map((name) => view.get(name)));
  const canWrite = writer !== undefined && writer.value.toString() !== REMOVED;
  await engine.change({ put: canWrite ? [[fence, REMOVED]] : [], remove: others });
  return canWrite || places.some((place) => place !== undefined);
}

/** Parses a node's registration. Returns undefined if the document is not a valid registration. */
function publishedIn({ name, value }: Document): PublishedNode | undefined {
  try {
    const published = JSON.parse(value.toString()) as Omit<PublishedNode, 'process'> & { readonly process?: string };
    if (Number.isNaN(new Date(published.clock).getTime())) return undefined;
    return { process: '', ...published, node: textIn(NODE, name) };
  } catch {
    return undefined;
  }
}
