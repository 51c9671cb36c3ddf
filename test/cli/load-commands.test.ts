import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { COMMANDS } from '../../src/cli/commands.ts';
import { commandsFor } from '../../src/cli/load-commands.ts';
import { commandNamed, nounOf } from '../../src/cli/parse/command-names.ts';

describe('the commands that are loaded for a first word', () => {
  it("the CLI's lazy loader finds every command and alias by its first word", async () => {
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
