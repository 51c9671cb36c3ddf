import { createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { bindSocket } from '../../../src/http/server/socket.ts';

// One of several processes that bind the same sockets at the same moments: `socket-race.ts START_MS PATH…`. Prints the paths where
// it listens, and serves its process id there until it is killed.

const INTERVAL_MS = 100;

const [start, ...paths] = process.argv.slice(2);
const own: string[] = [];
for (const [index, path] of paths.entries()) {
  await sleep(Math.max(0, Number(start) + index * INTERVAL_MS - Date.now()));
  const server = createServer((socket) => {
    socket.on('error', () => undefined).end(String(process.pid)); // another process only looks whether this one listens
  });
  await bindSocket(server, path).then(
    () => own.push(path),
    () => undefined,
  );
}
process.stdout.write(`${JSON.stringify(own)}\n`);
