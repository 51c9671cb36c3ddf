// The manual's blocks that prepare a host with the generic hook.
import assert from 'node:assert/strict';
import { pageText } from '../support/page.ts';

const HOOK_PAGE = 'docs/reference/generic-hook.md';
const PRODUCTION_PAGE = 'docs/operate/production.md';
const RECOVERY_PAGE = 'docs/operate/recovery.md';

/** The first code block of a page that contains a text, as a reader copies it: without the indentation of a list. */
function blockWith(page: string, text: string): string {
  const blocks = [...pageText(page).matchAll(/^( *)```\w+\n([^]*?)^\1```$/gm)];
  const [, indentation, block] = blocks.find(([all]) => all.includes(text)) ?? assert.fail(`${page} lacks ${text}`);
  return block.replaceAll(new RegExp(`^${indentation}`, 'gm'), '');
}

export const SETTINGS_FILE = '/etc/ippool-hook.env';
export const WRITE_SETTINGS = blockWith(HOOK_PAGE, 'hook-host.sh settings');
export const OFFER_BY_HAND = blockWith(HOOK_PAGE, 'hook-host.sh offer');
export const INSTALL_WRAPPER = blockWith(HOOK_PAGE, 'install libvirt');
export const INSTALL_OFFER_TIMER = blockWith(PRODUCTION_PAGE, 'install offer-timer');
export const INSTALL_LEAK_TIMER = blockWith(RECOVERY_PAGE, 'install leak-timer');
export const RELEASE_MOST = blockWith(RECOVERY_PAGE, 'end-leaks --most');

/** The libvirt wrapper that users have pasted from the manual of 1.2.0, and that a host may still have. */
export const PASTED_WRAPPER = `#!/bin/sh
[ "$2" != reconnect ] || exit 0   # a failure would kill the guest
. /etc/ippool-hook.env
export IPPOOL_SECONDS=$([ "$2" = prepare ] && echo 180 || echo 15)
exec /etc/libvirt/hooks/vm-hook.sh "$@"
`;
