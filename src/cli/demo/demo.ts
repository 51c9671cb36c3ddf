import { Client } from '../../client/client.ts';
import { type Running, start } from '../../server/wiring/compose.ts';
import { loadConfig } from '../../config/load.ts';
import type { PoolError } from '../../base/errors.ts';
import { DAY_MS } from '../../base/time-units.ts';
import { DemoAgent } from './agent.ts';
import { DAYS } from './site.ts';
import { storyOf } from './story.ts';

const REPORT_MS = 10_000;

/**
 * Serves an invented site from memory. The clock of the service starts in the past, and jumps from each step of the story to the next.
 * No settings are read from the environment, so a demo cannot reach the database or the DNS server of a real site.
 *
 * @throws PoolError `usage`, `listen_failed`
 */
export async function startDemo(port: string, fatal: (error: PoolError) => void): Promise<Running> {
  let daysAgo = DAYS;
  const config = loadConfig({ port, memory: true, jobs: 'off' }, undefined, {});
  const service = await start(
    { ...config, initialNetwork: undefined, logLevel: 'error', isDemo: true },
    fatal,
    () => Date.now() - Math.round(daysAgo * DAY_MS),
  );

  const agents = new Map<string, DemoAgent>();
  const agentOf = (host: string) => agents.getOrInsertComputed(host, () => new DemoAgent(service.url, host));

  try {
    for (const [time, run] of storyOf(new Client({ server: service.url, actor: 'operator' }), agentOf)) {
      daysAgo = time;
      await run();
    }
  } catch (error) {
    await service.stop();
    throw error;
  }

  // A user may lock the agents out, for example by creating a token. Their hosts then go offline, as real ones would.
  const timer = setInterval(
    () => void Promise.allSettled([...agents.values()].map((each) => each.report())),
    REPORT_MS,
  );
  return {
    url: service.url,
    stop: () => {
      clearInterval(timer);
      return service.stop();
    },
  };
}
