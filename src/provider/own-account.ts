import type { ProviderAccount, ProviderContext } from './provider.ts';

/** The accounts of a provider that has neither accounts nor regions, such as a hypervisor: one, which has its name. */
// eslint-disable-next-line @typescript-eslint/require-await -- the port asks for an asynchronous list
export async function* ownAccount({ name }: ProviderContext): AsyncIterable<ProviderAccount> {
  yield { key: `onprem:${name}`, name, regions: [''] };
}
