// Reads the first words of a guess as a noun and a verb, in any order: `get subnets`, `subnet ls`, and `net-list` all mean `network list`.

/** Other words for the nouns of ippool. A noun may also have a plural. Leave out common names of networks, such as `guest` and `dev`. */
const NOUNS = synonyms({
  network: 'net subnet prefix cidr vlan',
  pool: 'range scope',
  ip: 'address addr allocation lease assignment record',
  nic: 'interface',
  vm: 'machine instance domain',
  host: 'hypervisor',
  reservation: 'reserved',
});

const VERBS = synonyms({
  add: 'create new define register',
  allocate: 'alloc assign attach request',
  list: 'ls ps',
  show: 'get describe inspect info view details lookup resolve who whois owner domifaddr',
  update: 'set edit modify change',
  delete: 'del rm remove destroy undefine',
  release: 'deallocate unassign detach',
  restore: 'undelete',
  free: 'available unused',
  next: 'first',
  reserve: 'exclude block hold',
  status: 'summary overview health',
  stats: 'usage utilization capacity',
  search: 'find query',
  history: 'log logs',
  move: 'migrate',
  resize: 'grow expand extend',
  label: 'labels',
  comment: 'annotate note',
  tag: 'tags',
  sweep: 'scan discover',
  conflicts: 'conflict duplicates',
});

/** If no line fits a noun, the user may mean this one. The empty noun stands for the commands that are only a verb. */
const OTHER_NOUNS: Readonly<Record<string, string>> = { pool: 'network', device: 'ip', ip: '', vm: '' };
const FILLERS: readonly string[] = ['is', 'has', 'all', 'the', 'an', 'by', 'of', 'for', 'to', 'from'];
/** These verbs give way to another, as in `show history`, and stand for each other, as in `get vms`. */
const READING: readonly string[] = ['show', 'list'];
/** Here too, the second verb counts. */
const VERB_PAIRS: readonly string[] = ['add label', 'add tag', 'update label', 'update tag'];

interface Phrase {
  readonly noun: string;
  readonly verb: string;
  readonly isPlural: boolean;
}

interface Reading {
  /** The words that were understood. */
  readonly words: readonly string[];
  /** What they may mean, such as `network list`; the most likely meaning is first. */
  readonly meanings: readonly string[];
}

/**
 * Reads the typed words up to the first unknown one.
 *
 * @param names the names of all commands and guesses, whose words also count as known
 */
export function readWords(typed: readonly string[], names: readonly string[]): Reading {
  const nounOf = (word: string) => NOUNS.get(word) ?? (names.some((name) => name.startsWith(`${word} `)) ? word : '');
  const verbOf = (word: string) =>
    VERBS.get(word) ?? (names.some((name) => name.split(' ').at(-1) === word) ? word : '');
  const singularOf = (word: string) => [word, word.replace(/s$/, ''), word.replace(/es$/, '')].find(nounOf);

  /**
   * Adds a word to the phrase. Gives up on an unknown word or a second noun, because a guess that ignores it could be harmful:
   * `remove vm from network` must not become `network delete`.
   */
  const withWord = (phrase: Phrase | undefined, word: string): Phrase | undefined => {
    if (!phrase || FILLERS.includes(word)) return phrase;
    const singular = VERBS.has(word) ? undefined : singularOf(word);
    const verb = verbOf(word);
    if (singular !== undefined) {
      const noun = nounOf(singular);
      // `ip` and `nic` may follow another noun, because they name a part of it, as in `show vm ip`.
      const isLate = phrase.noun !== '' && phrase.verb !== '' && noun !== 'ip' && noun !== 'nic';
      return isLate ? undefined : { ...phrase, noun, isPlural: singular !== word };
    }
    if (verb === '') return undefined;
    if (phrase.verb === '' || READING.includes(phrase.verb) || VERB_PAIRS.includes(`${phrase.verb} ${verb}`)) {
      return { ...phrase, verb };
    }
    return ['allocate', 'next'].includes(phrase.verb) && ['next', 'free'].includes(verb) ? phrase : undefined;
  };

  const words: string[] = [];
  let phrase: Phrase = { noun: '', verb: '', isPlural: false };
  for (const word of typed) {
    const longer = withWord(phrase, word) ?? word.split('-').reduce(withWord, phrase);
    if (!longer) break;
    words.push(word);
    phrase = longer;
  }

  const { noun, verb, isPlural } = phrase;
  while (FILLERS.includes(words.at(-1) ?? '')) words.pop();
  const verbs = verb === '' || READING.includes(verb) ? [isPlural ? 'list' : verb || 'show', ...READING] : [verb];
  if (verb === '') verbs.push('add');
  // A verb alone may be about a network, but `delete ips lan` must never become `network delete lan`.
  const nouns = noun === '' ? ['', 'network'] : nounsFor(noun);
  const meanings = nouns.flatMap((each) => verbs.map((own) => `${each} ${own}`.trim()));
  return { words, meanings: words.length === 0 ? [] : [...new Set(meanings)] };
}

/** Spells the name of a command as {@link readWords} would: `allocation edit` is `ip update`. */
export function meaningOf(name: string): string {
  const [verb = '', noun] = name.split(' ').reverse();
  return [...(noun === undefined ? [] : [NOUNS.get(noun) ?? noun]), VERBS.get(verb) ?? verb].join(' ');
}

function nounsFor(noun: string): string[] {
  const other = OTHER_NOUNS[noun];
  return other === undefined ? [noun] : [noun, ...nounsFor(other)];
}

function synonyms(table: Readonly<Record<string, string>>): ReadonlyMap<string, string> {
  return new Map(
    Object.entries(table).flatMap(([word, others]) =>
      [word, ...others.split(' ')].map((each) => [each, word] as const),
    ),
  );
}
