import { fileError, quotedExcerpt, type Warn } from '../../base/input/file-error.ts';
import { DEFAULT_VRF, isVrfName } from '../../base/net/vrf.ts';

// Other programs allow any text as the name of a VRF or a tag.

/** Gives the VRFs of a file valid names, and keeps different VRFs apart. */
export class VrfNames {
  readonly #file: string;
  readonly #chosen: ReadonlyMap<string, string>;
  readonly #warn: Warn;
  readonly #names = new Map<string, string>();
  /** The original text of each name in `#names`, to detect two VRFs that would get the same name. */
  readonly #originals = new Map<string, string>();

  constructor(file: string, chosen: ReadonlyMap<string, string>, warn: Warn) {
    this.#file = file;
    this.#chosen = chosen;
    this.#warn = warn;
  }

  /** Returns the name of a VRF in a file with our own headings. It is only renamed if the user chose so; the service validates it. */
  ownName(text: string): string {
    return this.#chosen.get(text) ?? text;
  }

  /** @throws PoolError `import_refused` if no valid name can be derived, or if two VRFs would get the same name */
  foreignName(text: string): string {
    const known = this.#chosen.get(text) ?? this.#names.get(text);
    if (known !== undefined) return known;
    if (/^global$/i.test(text)) return DEFAULT_VRF;
    const name = isVrfName(text) ? text : asName(text);
    const remedy = `add --rename-vrf '${text.slice(0, 100)}=NAME'`;
    const other = this.#originals.get(name);
    if (name === '' || (name === DEFAULT_VRF && text !== name)) {
      throw fileError(this.#file, `has the VRF ${quotedExcerpt(text)}, whose name is not valid in ippool: ${remedy}`);
    }
    if (other !== undefined) {
      throw fileError(
        this.#file,
        `has the VRFs ${quotedExcerpt(other)} and ${quotedExcerpt(text)}, which would both be named ${name}: ${remedy}`,
      );
    }
    if (name !== text) {
      this.#warn(`The VRF ${quotedExcerpt(text)} is named ${name} in ippool. To choose its name, ${remedy}`);
    }
    this.#names.set(text, name);
    this.#originals.set(name, text);
    return name;
  }
}

/** Converts texts to tags. Invalid characters become hyphens, which is noted in `changes` unless they were only spaces. */
export function asTags(texts: readonly string[], changes: string[]): string[] | undefined {
  const tags = texts.map((text) => {
    const tag = asTag(text);
    if (tag !== text.replaceAll(/\s+/g, '-')) {
      changes.push(tag === '' ? `without the tag ${text}` : `${text} becomes the tag ${tag}`);
    }
    return tag;
  });
  const valid = new Set(tags.filter((tag) => tag !== ''));
  return valid.size === 0 ? undefined : [...valid];
}

/** The closest valid name of a VRF or a network; may be empty. */
export function asName(text: string): string {
  return asTag(text).replaceAll(/[:/=@]/g, '-');
}

function asTag(text: string): string {
  return text
    .normalize('NFC')
    .replaceAll(/[^A-Za-z0-9._:/=@-]+/g, '-')
    .slice(0, 64)
    .replace(/^[^A-Za-z0-9]+/, '')
    .replace(/[^A-Za-z0-9]+$/, '');
}
