import { useState } from 'preact/hooks';
import type { Client, ContainerBlock } from '../../client/client.ts';
import { useLoaded } from '../live.ts';
import { ErrorMessage } from '../parts.tsx';

/** The maximum number of blocks that are drawn. More would be too small to tell apart. */
const MAX_BLOCKS = 256;

interface BlocksProps {
  readonly client: Client;
  readonly container: string;
  readonly prefixLength: number;
  /** The chosen CIDR. If it is empty, ippool chooses one. */
  readonly chosen: string;
  readonly onChoose: (cidr: string) => void;
}

/** The blocks of a container in their order: free ones can be chosen, and the others say why they are not available. */
export function Blocks({ client, container, prefixLength, chosen, onChoose }: BlocksProps) {
  const [isFreeOnly, setFreeOnly] = useState(false);
  const load = async () => {
    const found: ContainerBlock[] = [];
    for await (const block of client.networks.blocks(container, {
      prefix_length: prefixLength,
      status: isFreeOnly ? 'free' : undefined,
    })) {
      if (found.push(block) > MAX_BLOCKS) break;
    }
    return found;
  };
  const { value = [], error } = useLoaded(undefined, load, [client, container, prefixLength, isFreeOnly]);
  if (error !== undefined) return <ErrorMessage error={error} />;

  const shown = value.slice(0, MAX_BLOCKS);
  const move = (event: KeyboardEvent) => {
    const step = { ArrowRight: 1, ArrowLeft: -1 }[event.key];
    if (step === undefined || !(event.target instanceof HTMLElement)) return;
    event.preventDefault();
    const next = step > 0 ? event.target.nextElementSibling : event.target.previousElementSibling;
    if (next instanceof HTMLElement) next.focus();
  };

  return (
    <>
      <label class="check">
        <input type="checkbox" checked={isFreeOnly} onChange={() => setFreeOnly(!isFreeOnly)} />
        Hide used blocks
      </label>
      <div class="blocks" role="group" aria-label={`Blocks of /${prefixLength}`} onKeyDown={move}>
        {shown.map((block, index) => {
          const isFree = block.status === 'free';
          const text = `${block.cidr} ${whyOf(block)}`;
          return (
            <button
              type="button"
              key={block.cidr}
              class={block.status}
              aria-disabled={!isFree}
              aria-pressed={block.cidr === chosen}
              aria-label={text}
              title={text}
              tabIndex={index === 0 ? 0 : -1}
              onClick={() => isFree && onChoose(block.cidr === chosen ? '' : block.cidr)}
            />
          );
        })}
      </div>
      <p class="hint">
        {chosen === '' ? 'The smallest free space that has room is used, unless you choose a block.' : chosen}
        {value.length > MAX_BLOCKS && ` The first ${MAX_BLOCKS} blocks are shown.`}
      </p>
    </>
  );
}

/** Says that a block is free, or else why it is not available. */
function whyOf({ status, used_by }: ContainerBlock): string {
  if (status === 'free') return 'free';
  const names = used_by.map(({ cidr, name }) => (name === '' ? cidr : `${cidr} (${name})`));
  const by = names.length === 0 ? '' : `: ${names.join(', ')}`;
  return status === 'used' ? `used${by}` : `only smaller blocks are free${by}`;
}
