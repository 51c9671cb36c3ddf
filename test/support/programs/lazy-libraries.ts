import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { machine } from 'node:os';
import { join } from 'node:path';

/** Debian's folder of shared libraries. */
export const LIBRARY_FOLDER = `/usr/lib/${machine()}-linux-gnu`;

/** The libraries of virsh that have the most symbols. libvirtd, QEMU, and curl load many of them too. */
const LIBRARIES = `
  libcrypto.so.3 libcurl-gnutls.so.4 libgio-2.0.so.0 libglib-2.0.so.0 libgnutls.so.30 libgobject-2.0.so.0 libhogweed.so.6
  libicuuc.so.72 libldap-2.5.so.0 libnettle.so.8 libssh.so.4 libunistring.so.2 libvirt.so.0 libxml2.so.2`
  .trim()
  .split(/\s+/);

// From elf.h.
const PT_NULL = 0;
const PT_DYNAMIC = 2;
const PT_GNU_RELRO = 0x6474e552;
const DT_FLAGS = 30;
const DT_FLAGS_1 = 0x6ffffffb;
const DF_BIND_NOW = 8;
const DF_1_NOW = 1;

/**
 * Debian hardens its libraries by binding all their symbols at the start of a program. That takes two fifths of the CPU time of virsh,
 * which ippool runs hundreds of times in a test. This writes copies that have the same code, but bind each symbol at its first call.
 *
 * @param root the folder that corresponds to `/` for the originals
 */
export function copyLazyLibraries(root: string, target: string): void {
  mkdirSync(target);
  for (const name of LIBRARIES) {
    const path = join(root, LIBRARY_FOLDER, name);
    // Another release of Debian may have another version, which then stays as it is.
    if (!existsSync(path)) continue;

    const elf = readFileSync(path);
    bindLazily(elf);
    writeFileSync(join(target, name), elf);
  }
}

/** Changes a 64-bit library as if it had been linked with `-z lazy -z norelro`. */
function bindLazily(elf: Buffer): void {
  const firstHeader = Number(elf.readBigUInt64LE(32));
  const headerSize = elf.readUInt16LE(54);
  const headers = elf.readUInt16LE(56);
  for (let index = 0; index < headers; index++) {
    const header = elf.subarray(firstHeader + index * headerSize);
    const type = header.readUInt32LE(0);
    // The table of bound symbols must stay writable.
    if (type === PT_GNU_RELRO) header.writeUInt32LE(PT_NULL, 0);
    if (type === PT_DYNAMIC) {
      const offset = Number(header.readBigUInt64LE(8));
      const size = Number(header.readBigUInt64LE(32));
      clearBindNow(elf.subarray(offset, offset + size));
    }
  }
}

/** Each entry of the dynamic section has a tag and a value of eight bytes each. */
function clearBindNow(section: Buffer): void {
  for (let at = 0; at < section.length; at += 16) {
    const tag = section.readUInt32LE(at);
    const value = section.readUInt32LE(at + 8);
    if (tag === DT_FLAGS) section.writeUInt32LE(value & ~DF_BIND_NOW, at + 8);
    if (tag === DT_FLAGS_1) section.writeUInt32LE(value & ~DF_1_NOW, at + 8);
  }
}
