import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { RUN_SETUP } from '../../support/programs/cache.ts';
import { pathOf } from '../../support/programs/tools.ts';
import { cpuMicroseconds } from '../machine.ts';
import { withCpuOfClient } from './family.ts';
import { type Run, threadsFor } from './peer.ts';
import type { Place } from './place.ts';

// wrk is written in C, as pgbench is, so both take little CPU from the server that they measure.

/** Each request is for a new VM, whose ID has the numbers of the run, the thread, and the request. */
const SCRIPT = `
local threads = 0
function setup(thread)
  threads = threads + 1
  thread:set("number", threads)
end

local start
local sent = 0
function init(args)
  local body = string.format('{"vm_id":"vm-%s-%d-000000000"}', args[1], number)
  start = wrk.format("POST", "/api/v1/ip/allocate", { ["Content-Type"] = "application/json" }, body):sub(1, -12)
end

function request()
  sent = sent + 1
  return string.format('%s%09d"}', start, sent)
end
`;

/** Returns a function that asks a server for addresses. */
export function wrkFor(place: Place, { url, pid }: { readonly url: string; readonly pid: number }): Run {
  const wrk = pathOf('wrk');
  if (wrk === undefined) throw new Error(`wrk was not found. ${RUN_SETUP}`);
  const script = join(place.folder, 'allocate.lua');
  writeFileSync(script, SCRIPT);

  let runs = 0;
  return async (callers, seconds) => {
    const load = ['--connections', callers, '--threads', threadsFor(callers), '--duration', seconds].map(String);
    const command = [wrk, ...load, '--timeout', '60', '--script', script, url, String(runs++)];

    const before = cpuMicroseconds(pid);
    const { result, cpu: clientCpu } = await withCpuOfClient(() => place.run(command));
    const { requests, rate } = parseWrk(result.stdout);
    return { units: requests, rate, cpu: (cpuMicroseconds(pid) - before) / requests, clientCpu: clientCpu / requests };
  };
}

export function parseWrk(output: string): { requests: number; rate: number } {
  const requests = Number(/^ +(\d+) requests in /m.exec(output)?.[1]);
  const rate = Number(/^Requests\/sec: +([\d.]+)/m.exec(output)?.[1]);
  if (Number.isNaN(requests + rate) || /Socket errors|Non-2xx/.test(output)) throw new Error(`wrk: ${output}`);
  return { requests, rate };
}
