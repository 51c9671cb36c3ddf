import type { Site } from '../site.ts';

/** What a step does this time. */
export interface Action {
  readonly text: string;
  /** Other steps go on meanwhile. It may return an outcome, whose part before a colon is counted. */
  readonly run: () => unknown;
}

export interface Step {
  readonly name: string;
  readonly weight: number;
  /** Undefined: the step is not possible now. */
  readonly draw: (site: Site) => Action | undefined;
}

/** A step that is done to one of some candidates. */
export function step<T>(
  name: string,
  weight: number,
  candidates: (site: Site) => readonly T[],
  act: (chosen: T, site: Site) => Action | undefined,
): Step {
  const draw = (site: Site) => {
    const chosen = site.stage.any(candidates(site));
    return chosen === undefined ? undefined : act(chosen, site);
  };
  return { name, weight, draw };
}

/** Runs an action, and notes it in the trace. @returns its outcome */
export async function perform(site: Site, kind: 'step' | 'fault', name: string, action: Action): Promise<string> {
  const { stage } = site;
  const text = `${name.toUpperCase()} ${action.text}`;
  stage.note(kind, text);
  const result = await action.run();
  site.observe();
  const outcome = typeof result === 'string' ? result : 'done';
  if (typeof result === 'string') stage.note(kind, `${text}: ${outcome}`);
  stage.count(`${name}: ${outcome.split(':')[0]}`);
  return outcome;
}
