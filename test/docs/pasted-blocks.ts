// The manual's blocks that prepare a host with the generic hook.
import assert from 'node:assert/strict';
import { pageText } from '../support/page.ts';

/** The first code block of a page that contains a text, as a reader copies it: without the indentation of a list. */
function blockWith(page: string, text: string): string {
  const blocks = [...pageText(page).matchAll(/^( *)```\w+\n([^]*?)^\1```$/gm)];
  const [, indentation, block] = blocks.find(([all]) => all.includes(text)) ?? assert.fail(`${page} lacks ${text}`);
  return block.replaceAll(new RegExp(`^${indentation}`, 'gm'), '');
}

export const SETTINGS_FILE = '/etc/ippool-hook.env';
export const WRITE_SETTINGS = blockWith('docs/reference/generic-hook.md', `cat > ${SETTINGS_FILE}`);
export const OFFER_BY_HAND = blockWith('docs/reference/generic-hook.md', 'vm-hook.sh offer');
export const INSTALL_WRAPPER = blockWith('docs/reference/generic-hook.md', 'cat > qemu.new');
export const INSTALL_OFFER_TIMER = blockWith('docs/operate/production.md', '/etc/cron.d/ippool-offer');
export const WAIT_FOR_LINE = blockWith('docs/operate/production.md', 'IPPOOL_WAIT_FOR=');
export const LEAK_SCRIPT = blockWith('docs/operate/recovery.md', '#!/bin/sh');
export const INSTALL_LEAK_TIMER = blockWith('docs/operate/recovery.md', '/etc/cron.d/ippool-leaks');

/** The leak script without its grace period, so that the second list releases a VM. */
export const QUICK_LEAK_SCRIPT = LEAK_SCRIPT.replace('dry_run: false', '$&, grace_seconds: 0');
