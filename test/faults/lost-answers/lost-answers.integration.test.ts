import { describe, it } from 'node:test';
import { IS_FULL_SIZE } from '../../support/size.ts';
import { changeOf } from './command-site.ts';
import { COMMAND_CASES } from './commands.ts';
import { type Change, survivesLosses } from './trial.ts';

const CHANGES: readonly Change[] = [...COMMAND_CASES.map(changeOf)];

describe('a change whose answer or second request is lost, and that is then repeated', () => {
  for (const change of CHANGES.filter(({ isQuick }) => isQuick === true || IS_FULL_SIZE)) {
    it(`${change.name} ends as an undisturbed run does, and is never half done`, () => survivesLosses(change));
  }
});
