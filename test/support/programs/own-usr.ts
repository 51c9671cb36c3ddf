import { existsSync, lstatSync, readdirSync, readlinkSync } from 'node:fs';
import { basename, join } from 'node:path';

/** The folders with programs, relative to /usr. */
export const PROGRAM_FOLDERS = ['local/sbin', 'local/bin', 'sbin', 'bin'];

/** The programs of every machine. */
export const BASE_PROGRAMS = `
  [ base64 basename cat chmod chown chroot cksum cp cut date dd dirname du echo env expr false head id install ln ls md5sum mkdir
  mkfifo mknod mktemp mv nohup od printf pwd readlink realpath rm rmdir seq sha256sum sleep sort stat sync tac tail tee test timeout
  touch tr true truncate uname uniq wc yes
  awk bash busybox cmp diff find grep gzip hostname iconv jq perl python3 sed sh tar xargs
  bridge curl ip ss tc
  flock kill ldconfig mount nsenter pgrep ps setpriv setsid sysctl taskset umount unshare`
  .trim()
  .split(/\s+/);

/**
 * Lists the programs that a machine must not see. A link that it may see, such as `sh`, keeps its target.
 *
 * @param layers folders that each correspond to /usr
 * @returns paths relative to /usr
 */
export function otherPrograms(layers: readonly string[], programs: readonly string[]): string[] {
  const present = layers.flatMap((layer) =>
    PROGRAM_FOLDERS.filter((folder) => existsSync(join(layer, folder))).map((folder) => ({ layer, folder })),
  );
  const withLinks = [...present.map(({ layer, folder }) => join(layer, folder)), '/etc/alternatives'];
  const visible = new Set(programs);
  for (const name of visible) {
    for (const path of withLinks.map((folder) => join(folder, name))) {
      if (lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink()) visible.add(basename(readlinkSync(path)));
    }
  }
  const others = present.flatMap(({ layer, folder }) =>
    readdirSync(join(layer, folder)).flatMap((name) => (visible.has(name) ? [] : `${folder}/${name}`)),
  );
  return [...new Set(others)];
}

/**
 * Lines of shell that mount a writable /usr of the layers in "$1", without the paths on standard input. Each of these paths gets a
 * whiteout of overlayfs before the mount, so nothing is ever deleted.
 */
export const MOUNT_USR = String.raw`
  mkdir .usr; mount -t tmpfs none .usr; cd .usr
  mkdir -p work ${PROGRAM_FOLDERS.map((folder) => `upper/${folder}`).join(' ')}
  mknod whiteout c 0 0; perl -lne 'link "whiteout", "upper/$_" or die "$_: $!"'
  mount -t overlay none -o "lowerdir=$1,upperdir=upper,workdir=work" /usr; cd ..`;
