import type { Context } from '../command.ts';
import { EXIT_TRY_AGAIN } from '../exit.ts';
import { wrap } from '../help/wrap.ts';
import { printable } from '../output/printable.ts';
import { runSteps, type SetupStep, type StepPlan } from './steps.ts';

/** Runs plans, unless it is a dry run, and tells the user about them. */
export class SetupProgress {
  readonly #out: Context['out'];
  readonly #isDryRun: boolean;
  readonly #steps: string[] = [];
  readonly #notes: string[] = [];
  /** The first step that the user must do by hand. */
  #pending: SetupStep | undefined;

  constructor({ input, out }: Context) {
    this.#out = out;
    this.#isDryRun = input.on('dry-run');
  }

  async run({ steps, notes }: StepPlan): Promise<void> {
    const announce = ({ text }: SetupStep) => this.#print(`${this.#steps.push(text)}. ${text}`, 3);
    this.note(notes);
    if (this.#isDryRun) for (const step of steps) await announce(step);
    else this.#pending = await runSteps(steps, announce);
  }

  /** Adds notes, which {@link finish} prints. */
  note(notes: readonly string[]): void {
    this.#notes.push(...notes);
  }

  /**
   * Prints the notes and the outcome.
   *
   * @param summary the last lines, which are printed only if all steps have run
   *
   * @param fields additional fields for `--json`
   *
   * @returns the exit code
   */
  async finish(summary: readonly string[], fields: object = {}): Promise<number> {
    const steps = this.#steps;
    const pending = this.#pending?.text ?? null;
    const notes = this.#notes;
    if (this.#out.isJson) await this.#out.json({ dry_run: this.#isDryRun, steps, pending, notes, ...fields });
    if (steps.length > 0) await this.#print('');
    if (pending !== null) {
      await this.#print('This host does not run systemd, so the next step is yours. Afterwards, repeat this command.');
      await this.#print(`  ${pending}`, 2);
      return EXIT_TRY_AGAIN;
    }
    for (const note of notes) await this.#print(`Note: ${note}`, 6);
    if (steps.length === 0) await this.#print('Nothing to do.');
    else if (this.#isDryRun) await this.#print('Dry run: nothing has been changed.');
    if (!this.#isDryRun) for (const line of summary) await this.#print(line);
    return 0;
  }

  async #print(text: string, indent = 0): Promise<void> {
    if (!this.#out.isJson) await this.#out.line(wrap(printable(text), indent, this.#out.columns));
  }
}
