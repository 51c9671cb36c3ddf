import { ApiError, Unreachable } from '../../client/errors.ts';
import type { Command } from '../command.ts';

export const why: Command = {
  words: 'why',
  group: 'Addresses',
  operand: '<vm>',
  help: 'Explain why a VM has no working address; exit code 1 if a problem is found',
  flags: [{ name: 'vrf', kind: 'text', help: 'Only the addresses in this VRF' }],
  examples: ['why web1', 'why 10.1.0.5', 'why 52:54:00:12:34:56'],
  usesAgentSettings: 'always',
  run: async ({ input, out, env, client }) => {
    const { findChain, findVm, withFirewall, withSilentAgent, withTakenAddresses } = await import('../why/chain.ts');
    const { checkHostOfVm } = await import('../doctor/vm-host.ts');
    const { printChain } = await import('../why/print-chain.ts');

    const service = await client();
    const vrf = input.text('vrf');
    const found = await findChain(service, input.operand ?? '', vrf).catch(async (error: unknown) => {
      const isOutage =
        error instanceof Unreachable || (error instanceof ApiError && error.code === 'store_unavailable');
      const agent = isOutage && !out.isJson && (await import('../connect/agent-target.ts')).localAgent();
      if (agent) await (await import('../why/local-chain.ts')).printLocalFacts(out, agent.socket, input.operand ?? '');
      throw error;
    });

    const vm = await findVm(service, found.vm_id, vrf);
    const { silentHost, firewall, probes } = await checkHostOfVm(found, vm, env);
    // Piped output mentions the firewall only if it breaks the chain.
    const chain = withFirewall(
      silentHost === undefined ? withTakenAddresses(found, probes) : withSilentAgent(found, silentHost),
      firewall.filter(({ level }) => out.stdout.isTTY === true || level === 'problem'),
    );

    await (out.isJson
      ? out.json({ ...chain, ...(probes && { probes }) })
      : printChain(out, service, { chain, vm, probes }));
    return chain.broken === null ? 0 : 1;
  },
};
