/** The generated ids that responses contain, by their form. A placeholder such as `{network 1}` stands for one id. */
const FORMS = {
  network: /\bnet-[0-9a-z]{8}\b/,
  allocation: /\b[0-9a-f]{8}(?:[0-9a-f]{24})?-[0-9a-z]{8}\b/,
  request: /\b[0-9a-f]{16}\b/,
};
const TIME = /\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z/;
/** `{now}` is the time of the request, `{now+3600}` an hour later. */
const PLACEHOLDER = /\{(?:(network|allocation|request) \d+|now(?:\+(\d+))?)\}/;
/** How far the time of a response may be from the expected one, in milliseconds: enough for a busy machine. */
const TOLERANCE_MS = 30_000;

type Kind = keyof typeof FORMS;

/** Replaces generated ids and times in texts, and recognizes them: one placeholder is one id in all exchanges. */
export class Placeholders {
  readonly #ids = new Map<string, string>();

  /** The text of a request, with the ids that the server generated in place of their placeholders. */
  fill(text: string): string {
    return text.replace(new RegExp(PLACEHOLDER, 'g'), (placeholder) => {
      const id = this.#ids.get(placeholder);
      if (id === undefined) throw new Error(`no earlier response contains ${placeholder}`);
      return id;
    });
  }

  /** The text of a response, with placeholders in place of what another run generates anew. */
  record(text: string): string {
    let recorded = text.replace(new RegExp(TIME, 'g'), (time) => {
      const seconds = Math.round((Date.parse(time) - Date.now()) / 1000);
      return seconds <= TOLERANCE_MS / 1000 ? '{now}' : `{now+${Math.round(seconds / 60) * 60}}`;
    });
    for (const kind of Object.keys(FORMS) as Kind[]) {
      recorded = recorded.replace(new RegExp(FORMS[kind], 'g'), (id) => this.#placeholderOf(kind, id));
    }
    return recorded;
  }

  /** Whether a response has the recorded text. An id that appears for the first time must have the right form. */
  matches(recorded: string, actual: string): boolean {
    let rest = actual;
    let from = 0;
    for (const found of recorded.matchAll(new RegExp(PLACEHOLDER, 'g'))) {
      const literal = recorded.slice(from, found.index);
      if (!rest.startsWith(literal)) return false;
      rest = rest.slice(literal.length);
      from = found.index + found[0].length;
      const length = this.#matchStart(found, rest);
      if (length === 0) return false;
      rest = rest.slice(length);
    }
    return rest === recorded.slice(from);
  }

  /** The length of what the placeholder stands for at the start of a text; 0 if that is something else. */
  #matchStart([placeholder, kind, seconds]: RegExpExecArray, text: string): number {
    const found = (kind === undefined ? TIME : FORMS[kind as Kind]).exec(text);
    if (found?.index !== 0) return 0;
    const [value] = found;
    if (kind !== undefined) {
      const known = this.#ids.get(placeholder);
      if (known === undefined && ![...this.#ids.values()].includes(value)) this.#ids.set(placeholder, value);
      if (this.#ids.get(placeholder) !== value) return 0;
    } else {
      const expected = Date.now() + Number(seconds ?? 0) * 1000;
      if (Math.abs(Date.parse(value) - expected) > TOLERANCE_MS) return 0;
    }
    return value.length;
  }

  #placeholderOf(kind: Kind, id: string): string {
    for (const [placeholder, known] of this.#ids) if (known === id) return placeholder;
    const count = [...this.#ids.keys()].filter((placeholder) => placeholder.startsWith(`{${kind} `)).length;
    const placeholder = `{${kind} ${count + 1}}`;
    this.#ids.set(placeholder, id);
    return placeholder;
  }
}
