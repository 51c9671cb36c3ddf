import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { COMMANDS } from '../../src/cli/commands.ts';
import { commandsFor } from '../../src/cli/load-commands.ts';
import { commandNamed, nounOf } from '../../src/cli/parse/command-names.ts';

describe('the commands that are loaded for a first word', () => {
  it('the CLI loads each command and alias on demand by its first word, and loads no command that help omits', async () => {
    for (const command of COMMANDS) {
      for (const name of [command.words, ...(command.aliases ?? [])]) {
        const loaded = await commandsFor(nounOf(name));
        assert.ok(commandNamed(name, loaded) === command, `Add the module of "${name}" to src/cli/load-commands.ts`);
        assert.deepEqual(
          loaded.filter((each) => !COMMANDS.includes(each)),
          [],
        );
      }
    }
  });
});
