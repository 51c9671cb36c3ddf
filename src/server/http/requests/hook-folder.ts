import type { Context } from 'koa';
import type { HookFolder } from '../../../core/host-lists/preparation.ts';

/** The hook's folder for this boot: `IPPOOL_RUN_DIR/HOST@BOOT_ID:INODE`. Operators get to see the path, so it must be printable. */
const FOLDER = /^(\P{C}{1,1000})\/[^/]*@([\w-]{0,64}):(\d{0,20}|unusable)$/u;

/** Reads the header in which config/vm-hook.sh names its folder. It only serves a warning, so an invalid value is ignored. */
export function hookFolderOf(ctx: Context): HookFolder | undefined {
  // Node decodes headers as Latin-1.
  const [, path, bootId = '', inode = ''] =
    FOLDER.exec(Buffer.from(ctx.get('X-Hook-Folder'), 'latin1').toString()) ?? [];
  return path === undefined ? undefined : { path, bootId, inode, isUsable: inode !== 'unusable' };
}
