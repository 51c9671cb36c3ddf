// @ts-check
// Makes programs smaller for the container image; see elf(5).

/** EI_DATA. */
const LITTLE_ENDIAN = 1;
/** Of the program headers: a part that is loaded. */
const PT_LOAD = 1;
/** Of the sections: the names that a program shares with its libraries. */
const SHT_DYNSYM = 11;
/** Of these names: a function. */
const STT_FUNC = 2;
/** The largest pages of a kernel for x64 or arm64; a part begins at the same place within a page of the file and of memory. */
const PAGE = 0x1_0000;

/**
 * Keeps only what is loaded, without the gaps between the parts: Node has one of 1 MB, so that its code begins at a large page.
 * What follows the last part are symbols, debug information, and the table of sections, which only tools such as a debugger
 * read. strip(1) does half of this, and is missing in the slim images of Node.
 *
 * @param {Buffer} elf 64 bits; one of a big-endian processor stays as it is
 */
export function loadedParts(elf) {
  if (elf[5] !== LITTLE_ENDIAN) return elf;
  const [table, size, count] = [Number(elf.readBigUInt64LE(32)), elf.readUInt16LE(54), elf.readUInt16LE(56)];
  const headers = Array.from({ length: count }, (_, index) => headerAt(elf, table + index * size));
  const loaded = headers.filter(({ type }) => type === PT_LOAD).sort((a, b) => a.offset - b.offset);
  const result = Buffer.alloc(elf.length);
  let end = 0;
  const moved = loaded.map(({ offset, length, address, align }) => {
    const page = Math.min(Math.max(align, 1), PAGE);
    const to = offset === 0 ? 0 : end + ((((address - end) % page) + page) % page); // never behind its place before
    elf.copy(result, to, offset, offset + length);
    end = to + length;
    return { offset, length, by: to - offset };
  });
  for (const { at, type, offset, align } of headers) {
    const part = moved.find((each) => offset >= each.offset && offset < each.offset + each.length);
    if (part) result.writeBigUInt64LE(BigInt(offset + part.by), at + 8);
    if (type === PT_LOAD) result.writeBigUInt64LE(BigInt(Math.min(align, PAGE)), at + 48);
  }
  result.writeBigUInt64LE(0n, 40); // e_shoff
  result.fill(0, 60, 64); // e_shnum, e_shstrndx
  return result.subarray(0, end);
}

/**
 * Blanks the names of the functions that Node offers to addons written in C++: ippool has none, and they are 0.5 MB compressed.
 * A name that a library has too stays, because the two share what it stands for. Needs the table of sections.
 *
 * @param {Buffer} elf changed in place
 * @param {readonly Buffer[]} libraries all that the program loads
 */
export function blankAddonNames(elf, libraries) {
  const shared = new Set(libraries.flatMap((library) => dynamicSymbols(library).map(({ name }) => name)));
  const symbols = dynamicSymbols(elf);
  const isKept = (/** @type {(typeof symbols)[number]} */ { name, isOwnFunction }) =>
    !isOwnFunction || shared.has(name);
  for (const symbol of symbols) if (!isKept(symbol)) elf.fill(0, symbol.at, symbol.at + symbol.name.length);
  // A linker stores a name that is the end of a longer one only once.
  for (const symbol of symbols) if (isKept(symbol)) elf.write(symbol.name, symbol.at, 'latin1');
}

/** @param {Buffer} elf */
function dynamicSymbols(elf) {
  if (elf[5] !== LITTLE_ENDIAN) return [];
  const [table, size, count] = [Number(elf.readBigUInt64LE(40)), elf.readUInt16LE(58), elf.readUInt16LE(60)];
  const sections = Array.from({ length: count }, (_, index) => {
    const at = table + index * size;
    const number = (/** @type {number} */ field) => Number(elf.readBigUInt64LE(at + field));
    return { type: elf.readUInt32LE(at + 4), offset: number(24), length: number(32), names: elf.readUInt32LE(at + 40) };
  });
  const { offset = 0, length = 0, names = 0 } = sections.find(({ type }) => type === SHT_DYNSYM) ?? {};
  return Array.from({ length: length / 24 }, (_, index) => {
    const symbol = offset + index * 24;
    const at = (sections[names]?.offset ?? 0) + elf.readUInt32LE(symbol);
    const isOwnFunction = ((elf[symbol + 4] ?? 0) & 15) === STT_FUNC && elf.readUInt16LE(symbol + 6) !== 0;
    return { at, name: elf.toString('latin1', at, elf.indexOf(0, at)), isOwnFunction };
  });
}

/** @param {Buffer} elf @param {number} at */
function headerAt(elf, at) {
  const number = (/** @type {number} */ field) => Number(elf.readBigUInt64LE(at + field));
  return {
    at,
    type: elf.readUInt32LE(at),
    offset: number(8),
    address: number(16),
    length: number(32),
    align: number(48),
  };
}
