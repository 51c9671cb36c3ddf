// Keeps a login's list of cluster nodes up to date, so that commands can use another node when one is down.
import { Client, type ClientOptions } from '../../client/client.ts';
import type { Fetch } from '../../client/fetch.ts';
import { mergeNodes, preferredUrls } from '../../client/known-nodes.ts';
import { NodeChoice } from '../../client/node-choice.ts';
import { loginNodes, type SavedLogin, saveLoginNodes } from './login.ts';

/** How long a finished command waits for the list of nodes; milliseconds. */
const LEARN_MS = 2000;

type Options = ClientOptions & { readonly fetch: Fetch };

/** Connects to a ready node of the login's service. Closing the connection updates the saved nodes, if the last request succeeded. */
export function connectToLogin(login: SavedLogin, options: Options): { client: Client; close: () => Promise<void> } {
  const known = loginNodes(login);
  const urls = [...new Set([...preferredUrls(known), ...known.flatMap((node) => node.urls)])];
  const choice = known.length > 1 ? new NodeChoice(urls, options.fetch) : undefined;
  const [first = options.server] = urls;
  const serverInUse = () => choice?.server ?? first;
  let hasSucceeded = false;
  const fetch: Fetch = async (url, init) => {
    hasSucceeded = false;
    const response = await (choice ? choice.fetch(url.slice(first.length), init) : options.fetch(url, init));
    hasSucceeded = response.ok;
    return response;
  };
  const client = new Client({ ...options, server: first, serverInUse, fetch });
  const close = async () => {
    if (hasSucceeded) await learnNodes(login, { ...options, server: serverInUse() });
  };
  return { client, close };
}

/** Saves the nodes that a server names. A failure is ignored: the server may be unreachable, or the user's folder read-only. */
export async function learnNodes(login: SavedLogin, { server, token, fetch }: Options): Promise<void> {
  try {
    const answer = await new Client({ server, token, fetch, timeout: LEARN_MS }).cluster.nodes(server);
    saveLoginNodes(login, mergeNodes(loginNodes(login), answer, server));
  } catch {
    // Ignore the failure; the next command tries again.
  }
}
