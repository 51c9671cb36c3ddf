import { createServer } from 'node:net';
import { createInterface } from 'node:readline';
import { bindSocket } from '../../../../src/server/http/server/socket.ts';

// One of several processes that bind the same sockets at the same moments. It prints `ready`, and then `listening` or `refused` for
// each path that it reads from stdin. It serves its process id on its sockets until it is killed.

process.stdout.write('ready\n');
for await (const path of createInterface(process.stdin)) {
  const server = createServer((socket) => {
    socket.on('error', () => undefined).end(String(process.pid)); // another process only looks whether this one listens
  });
  const outcome = await bindSocket(server, path).then(
    () => 'listening',
    () => 'refused',
  );
  process.stdout.write(`${outcome}\n`);
}
