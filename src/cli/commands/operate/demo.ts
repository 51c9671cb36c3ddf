import type { Command } from '../../command.ts';

/** The default port differs from the port of `serve`, so that the hooks of a real site never reach the demo. */
const PORT = '8088';

export const demo: Command = {
  words: 'demo',
  group: 'Service',
  help: 'Serve an invented site from memory, to try ippool',
  flags: [{ name: 'port', short: 'p', kind: 'text', fallback: PORT, help: 'Port on 127.0.0.1' }],
  examples: ['demo'],
  isLocal: true,
  run: async (context) => {
    const [{ startDemo }, { HINTS }, { programOf, serveUntilSignal }] = await Promise.all([
      import('../../demo/demo.ts'),
      import('../../demo/story.ts'),
      import('../../process/server.ts'),
    ]);
    return serveUntilSignal(context, async (fatal) => {
      const running = await startDemo(context.input.text('port') ?? PORT, fatal);
      const lines = [
        'This is a demo: its hypervisors and VMs are invented, and nothing is saved.',
        '',
        `Open ${running.url} in a browser, or try these in another terminal:`,
        '',
        `  export IPPOOL_SERVER=${running.url}`,
        ...HINTS.map(([command, hint]) => `  ${programOf(context)} ${command.padEnd(24)}# ${hint}`),
        '',
        'Press Ctrl+C to stop.',
      ];
      await context.out.line(lines.join('\n'));
      return running;
    });
  },
};
