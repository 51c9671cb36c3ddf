// This file is JavaScript because the compiled server loads it too, without tsx.

/**
 * @typedef {import('../../../src/core/store/journal/journal.ts').Journal} Journal
 * @typedef {import('../../../src/core/store/journal/journal.ts').JournalOptions} JournalOptions
 * @typedef {import('../../../src/core/store/reducers.ts').Reducers} Reducers
 *
 * @typedef {object} OpenJournal
 * @property {string} dir
 * @property {() => string} position returns the position of the last record that the server has received
 * @property {() => Iterable<string> | undefined} state returns the live state, or undefined while a commit is half applied
 *
 * @callback Observer is called when a server has opened its journal
 * @param {OpenJournal} journal
 * @returns {() => void | Promise<void>} a function to call when the server has closed the journal
 */

/**
 * Observes the journal of every server in this process. The process must also install one of the hooks of hooks.mjs.
 *
 * @param {Observer} observer
 */
export function observeJournals(observer) {
  /** @param {new (options: JournalOptions) => Journal} Class @param {JournalOptions} options */
  globalThis.newObservedJournal = (Class, options) => observe(new Class(options), options, observer);
}

/**
 * @param {Journal} journal @param {Pick<JournalOptions, 'dir' | 'reducers'>} options @param {Observer} observer
 * @returns {Journal} the same journal
 */
export function observe(journal, { dir, reducers }, observer) {
  const [open, close] = [journal.open.bind(journal), journal.close.bind(journal)];
  let last;
  let onClosed;
  journal.open = async (deliver) => {
    await open((delivered) => {
      last = delivered;
      deliver(delivered);
    });
    onClosed = observer({
      dir,
      position: () => last?.position ?? '',
      state: () => (journal.backlog.pending ? undefined : linesOf(reducers)),
    });
  };
  journal.close = async () => {
    const report = onClosed;
    onClosed = undefined;
    await close();
    await report?.();
  };
  return journal;
}

/**
 * Returns a state as the lines that `ippool journal verify` compares.
 *
 * @param {Reducers} reducers
 * @returns {Generator<string>}
 */
export function* linesOf(reducers) {
  for (const event of reducers.snapshot().events) {
    const part = reducers.afterReplay(event);
    if (part !== undefined) yield JSON.stringify(part);
  }
}
