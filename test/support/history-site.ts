import { MemoryStore } from '../../src/core/store/memory.ts';
import { type AppOptions } from './app.ts';
import { startSite, V1 } from './site.ts';

/** A site with a history. The clock advances between any two changes. */
export async function startHistorySite(options: AppOptions = {}) {
  const site = await startSite({ store: new MemoryStore(), ...options });
  /** Sends a request as an actor. */
  const as = async (actor: string, path: string, body: object = {}) => {
    site.pass(1000);
    return site.api
      .post(V1 + path)
      .set('X-Actor', actor)
      .set('X-Request-Id', `${actor}-1`)
      .send(body);
  };
  return { ...site, as };
}

/** The time some seconds after another. */
export const after = (at: number, seconds: number) => new Date(at + seconds * 1000).toISOString();
