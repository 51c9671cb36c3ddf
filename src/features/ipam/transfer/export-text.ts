/** The version of the format below. A program that knows only older versions refuses the file. */
export const WRITTEN_EXPORT_VERSION = 1;

/** The approximate size of a piece in characters, which is a few hundred records. */
const CHARACTERS = 32 * 1024;

/*
 * An export is one JSON document with a record per line, so that it can be written and read in pieces, and by jq, grep, and
 * diff. Equal states give equal bytes: it contains no time of its own.
 *
 *   {"format":"ippool","version":1,"networks":[
 *   {"id":"default","cidr":"10.0.0.0/24",…}
 *   ],"allocations":[
 *   {"network":"default","ip":"10.0.0.2",…},
 *   {"network":"default","ip":"10.0.0.3",…}
 *   ]}
 *
 * U+FFFD is written as \ufffd: a receiver can then tell it from bytes that are not UTF-8. A piece may be empty: it lets
 * the reader pause while no record is found.
 */
export function* exportText(
  sections: Iterable<readonly [section: string, items: Iterable<object | undefined>]>,
): Generator<string> {
  let text = `{"format":"ippool","version":${WRITTEN_EXPORT_VERSION}`;
  for (const [section, items] of sections) {
    text += `,${JSON.stringify(section)}:[`;
    let before = '\n';
    for (const item of items) {
      if (item) {
        text += before + JSON.stringify(item).replaceAll('\ufffd', '\\ufffd');
        before = ',\n';
        if (text.length < CHARACTERS) continue;
      }
      yield text;
      text = '';
    }
    text += '\n]';
  }
  yield `${text}}\n`;
}
