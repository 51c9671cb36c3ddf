import type { ProviderAccount, ProviderContext } from './provider.ts';

/** Lists the single account of a provider without accounts or regions, such as a hypervisor. The account is named after the provider. */
// oxlint-disable-next-line typescript/require-await -- the port asks for an asynchronous list
export async function* ownAccount({ name }: ProviderContext): AsyncIterable<ProviderAccount> {
  yield { key: `onprem:${name}`, name, regions: [''] };
}
