import { MAIN, type Server, type ServerOptions, startServer } from './server.ts';

/** Starts `ippool demo` on a free port. */
export function startDemo(options: ServerOptions = {}): Promise<Server> {
  return startServer({
    command: [process.execPath, MAIN, 'demo'],
    skipReplay: 'the demo has no journal',
    urlIn: (stdout) => /IPPOOL_SERVER=(\S+)\n[^]*Ctrl\+C/.exec(stdout)?.[1],
    ...options,
  });
}
