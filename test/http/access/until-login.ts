import { eventually } from '../../provider/eventually.ts';

/** Waits until a server has found its provider. A request waits only 2 s for that, and a look-up that times out is repeated later. */
export async function untilLoginWorks(url: string): Promise<void> {
  await eventually(async () => {
    const { status } = await fetch(`${url}/login`, { redirect: 'manual' });
    return status === 503 ? undefined : status;
  });
}
