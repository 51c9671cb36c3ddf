import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { describe, it } from 'node:test';
import { COMMANDS } from '../../src/cli/commands.ts';
import { commandsFor } from '../../src/cli/load-commands.ts';
import { commandNamed, nounOf } from '../../src/cli/parse/command-names.ts';

const FOLDER = new URL('../../src/cli/commands/', import.meta.url);

describe('the list of commands', () => {
  it("the CLI's lazy loader finds every command and alias by its first word", async () => {
    for (const command of COMMANDS) {
      for (const name of [command.words, ...(command.aliases ?? [])]) {
        const loaded = await commandsFor(nounOf(name));
        const remedy = `Add "${nounOf(name)}" to the row of "${command.words}" in src/cli/load-commands.ts`;
        assert.ok(commandNamed(name, loaded) === command, remedy);
      }
    }
  });

  it('every command that a file of src/cli/commands exports is listed', async () => {
    for (const file of readdirSync(FOLDER, { recursive: true, encoding: 'utf8' })) {
      if (!file.endsWith('.ts')) continue;
      const exported = Object.values(await import(new URL(file, FOLDER).href)).flat() as { words?: string }[];
      for (const { words } of exported.filter((each) => 'words' in each && 'run' in each)) {
        assert.ok(commandNamed(words ?? '', COMMANDS), `Add "${words}" of ${file} to src/cli/load-commands.ts`);
      }
    }
  });
});
