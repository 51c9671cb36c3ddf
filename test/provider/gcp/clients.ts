import { installClients } from '../clients.ts';

/** Loads the packages of clients/package.json. */
export const googleClients = (): NodeJS.Require =>
  installClients(new URL('clients', import.meta.url), 'google-clients');
