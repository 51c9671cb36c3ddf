import { createTestApp, NOW } from '../../support/app.ts';
import { type Spread, spreadOf } from '../spread.ts';

const ORIGIN = { at: NOW, actor: 'bench', request_id: 'bench' };
const SCOPE = { actor: 'bench', requestId: 'bench' };

export interface SearchFigures {
  readonly allocations: number;
  /** Milliseconds for the first 20 results. */
  readonly searches: readonly { readonly name: string; readonly time: Spread }[];
}

/** Searches a /8 with up to 16 million allocations, without HTTP. */
export async function measureSearch(allocations: number, rounds: number): Promise<SearchFigures> {
  const { pool, search } = await createTestApp({ cidr: '10.0.0.0/8' });
  for (let n = 2; n < allocations + 2; n++) {
    const ip = `10.${n >>> 16}.${(n >>> 8) & 255}.${n & 255}`;
    pool.apply({
      type: 'ip_allocated',
      network: 'default',
      ip,
      vm_id: `vm-${n}`,
      nic: '',
      hostname: `web${n}`,
      ...ORIGIN,
    });
  }
  const texts = {
    'an address': '10.0.0.9',
    'a common text': 'web',
    'one VM': `vm-${Math.floor(allocations * 0.7654321)}`,
    'no match': 'nobody',
    'no match, three letters': 'x#q',
  };
  const timeOf = async (text: string) => {
    const began = performance.now();
    await search.search(SCOPE, text, 20);
    return performance.now() - began;
  };
  const searches = [{ name: 'the first after a start', time: spreadOf([await timeOf('nobody')]) }];
  for (const [name, text] of Object.entries(texts)) {
    const times = [];
    for (let round = 0; round < rounds; round++) times.push(await timeOf(text));
    searches.push({ name, time: spreadOf(times) });
  }
  return { allocations, searches };
}
