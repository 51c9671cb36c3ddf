import { pageText } from '../support/page.ts';

/** A file that a page shows, in a code block with `title="NAME"`. */
interface ShownFile {
  readonly name: string;
  readonly content: string;
}

/** A command in an `sh` block. */
export interface Command {
  readonly text: string;
  /** Parts of its output, from the `# >` lines below it. `…` stands for any text. */
  readonly output: readonly string[];
  /** It ends with the comment `# fails`. */
  readonly fails: boolean;
  /** It ends with the comment `# after a few seconds`, so its output may take a while to appear. */
  readonly eventually: boolean;
}

const BLOCK = /^```(?<language>\w+)(?: title="(?<title>[^"]+)")?\n(?<content>[^]*?)^```$/gm;
/** A command continues after a backslash, inside single quotes, and to the end of a here-document. */
const COMMAND = /^(?<text>.*<<'?EOF'?\n[^]*?^EOF|(?:'[^']*'|\\\n|.)+)\n(?<output>(?:# > .*\n)*)/gm;

/** The files and commands of a page, in order. `shell` blocks need root, a cloud, or another product, and are left out. */
export function scriptOf(page: string): (ShownFile | Command)[] {
  return [...pageText(page).matchAll(BLOCK)].flatMap(({ groups = {} }): (ShownFile | Command)[] => {
    const { language, title, content = '' } = groups;
    if (title !== undefined) return [{ name: title, content }];
    return language === 'sh' ? commandsOf(content) : [];
  });
}

function commandsOf(block: string): Command[] {
  return [...block.matchAll(COMMAND)].map(({ groups = {} }) => {
    const { text = '', output = '' } = groups;
    return {
      text,
      output: output.match(/(?<=^# > ).*/gm) ?? [],
      fails: text.endsWith('# fails'),
      eventually: text.endsWith('# after a few seconds'),
    };
  });
}
