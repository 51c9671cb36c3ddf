import { until } from '../../../support/until.ts';
/** Waits until a server has found its provider. A request waits only 2 s for that, and a look-up that times out is repeated later. */
export async function untilLoginWorks(url: string): Promise<void> {
  await until(async () => (await fetch(`${url}/login`, { redirect: 'manual' })).status !== 503);
}
