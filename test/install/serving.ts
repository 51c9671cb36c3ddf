import assert from 'node:assert/strict';
import type { Run } from './run.ts';

const READY = /"url":"([^"]+)".*"msg":"ready on .*\n/;

/** Waits until the server is ready, and allocates an address for vm-1. */
export async function allocate(run: Run): Promise<{ status: number; ip: string }> {
  const response = await fetch(`${await run.printed(READY)}/api/v1/ip/allocate`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', connection: 'close' },
    body: '{"vm_id":"vm-1"}',
  });
  const { ip } = (await response.json()) as { ip: string };
  return { status: response.status, ip };
}

/** Loads the page of the console, and the script that it names. */
export async function assertConsoleLoads(run: Run): Promise<void> {
  const url = await run.printed(READY);
  const headers = { accept: 'text/html', connection: 'close' };
  const page = await (await fetch(url, { headers })).text();
  const [, path] = /<script[^>]* src="([^"]+)"/.exec(page) ?? [];
  assert.ok(path, page);
  const script = await fetch(new URL(path, url), { headers });
  assert.equal(script.status, 200);
  assert.match(script.headers.get('content-type') ?? '', /^text\/javascript/);
  assert.notEqual(await script.text(), '');
}

/** Sends SIGTERM. The log proves that the server stopped in order. */
export async function stop(run: Run): Promise<void> {
  await run.end('SIGTERM');
  assert.match(run.stdout(), /"msg":"stopped"/);
}
