import type { Command } from '../command.ts';

export const why: Command = {
  words: 'why',
  group: 'Addresses',
  operand: '<vm>',
  help: 'Diagnose a VM, by ID, name, address, or MAC; exit code 1 if a link is broken',
  flags: [{ name: 'vrf', kind: 'text', help: 'Only the addresses in this VRF' }],
  examples: ['why web1', 'why 10.1.0.5', 'why 52:54:00:12:34:56'],
  usesAgentSettings: true,
  run: async ({ input, out, client }) => {
    const { findChain, printChain } = await import('../chain.ts');
    const chain = await findChain(await client(), input.operand ?? '', input.text('vrf'));
    await (out.isJson ? out.json(chain) : printChain(out, chain));
    return chain.broken === null ? 0 : 1;
  },
};
