// The manual's blocks that prepare a host with the generic hook.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { pageText } from '../support/page.ts';

const HOOK_PAGE = 'docs/reference/generic-hook.md';
const PRODUCTION_PAGE = 'docs/operate/production.md';
const RECOVERY_PAGE = 'docs/operate/recovery.md';

/** The first code block of a page that contains a text, as a reader copies it: without the indentation of a list. */
function blockWith(page: string, text: string, read = pageText): string {
  const blocks = [...read(page).matchAll(/^( *)```\w+\n([^]*?)^\1```$/gm)];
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

/** The programs that users have pasted from the manual of 1.2.0. */
export function formerBlocks() {
  const read = (page: string) => execFileSync('git', ['show', `7eebf64a8:${page}`], { encoding: 'utf8' });
  const installWrapper = blockWith(HOOK_PAGE, 'cat > qemu.new', read);
  return {
    writeSettings: blockWith(HOOK_PAGE, `cat > ${SETTINGS_FILE}`, read),
    installWrapper,
    wrapper: /<<'EOF'\n([^]*?)^EOF$/m.exec(installWrapper)[1],
    installOfferTimer: blockWith(PRODUCTION_PAGE, '/etc/cron.d/ippool-offer', read),
    leakScript: blockWith(RECOVERY_PAGE, '#!/bin/sh', read),
    installLeakTimer: blockWith(RECOVERY_PAGE, '/etc/cron.d/ippool-leaks', read),
  };
}
