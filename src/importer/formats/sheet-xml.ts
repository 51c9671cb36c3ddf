// The XML of a worksheet: ECMA-376, part 1, section 18.3.

/** A block of merged cells. Rows and columns are counted from 0. */
export interface Merge {
  /** Such as `A2:A3`. */
  readonly name: string;
  readonly top: number;
  readonly bottom: number;
  readonly left: number;
  readonly right: number;
}

/** The value of an attribute in an XML tag, whatever its prefix and quotes. */
export function attributeOf(tag: string, name: string): string | undefined {
  return new RegExp(String.raw`\s(?:\w+:)?${name}\s*=\s*(?:"([^"]*)"|'([^']*)')`).exec(tag)?.slice(1).join('');
}

/** The opening tags of an element, whatever their prefix. */
export function openingTagsOf(xml: string, element: string): string[] {
  return xml.match(new RegExp(String.raw`<(?:\w+:)?${element}\s(?:[^<>"']|"[^"<]*"|'[^'<]*')*>`, 'g')) ?? [];
}

/** Rewrites a worksheet in the form that Excel writes, which is the only one that the library reads completely. */
export function normalized(xml: string): string {
  const plain = (/<\w+:sheetData\b/.test(xml) ? xml.replaceAll(/(?<=<\/?)\w+:/g, '') : xml)
    .replace(/<dimension\b[^<>]*>(?:<\/dimension>)?/, '')
    // The library would read an error such as #REF!, and an inline string in <v>, as an empty cell.
    .replaceAll(/(<c\s[^<>]*)\bt=["'](?:e["']|inlineStr["'](?=[^<>]*>\s*<v>))/g, '$1t="str"');
  const start = plain.indexOf('<sheetData');
  const end = plain.indexOf('</sheetData>');
  if (start === -1 || end < start) return plain;
  const data = plain.slice(start, end);
  const lacksPositions = /<(?:c|row)(?=[\s/>])(?![^<>]*\sr\s*=)/.test(data);
  return lacksPositions ? plain.slice(0, start) + withPositions(data) + plain.slice(end) : plain;
}

/** A row or a cell without the attribute `r` follows the one before it. */
function withPositions(data: string): string {
  let row = 0;
  let column = 0;
  return data.replaceAll(/<(row|c)(?=[\s/>])([^<>]*)>/g, (tag, element: string, attributes: string) => {
    const [given, letters = '', number] = /\sr\s*=\s*["']([A-Z]*)(\d+)["']/.exec(attributes) ?? [];
    row = number === undefined ? row + Number(element === 'row') : Number(number);
    if (element === 'row') column = 0;
    else column = given === undefined ? column + 1 : columnOf(letters);
    return given === undefined ? `<${element} r="${lettersOf(column)}${row}"${attributes}>` : tag;
  });
}

export function mergesOf(xml: string): Merge[] {
  return openingTagsOf(xml, 'mergeCell').flatMap((tag) => {
    const [name, left = '', top, right = '', bottom] =
      /^([A-Z]{1,3})([1-9]\d*):([A-Z]{1,3})(\d+)$/.exec(attributeOf(tag, 'ref') ?? '') ?? [];
    if (name === undefined) return [];
    return {
      name,
      top: Number(top) - 1,
      bottom: Number(bottom) - 1,
      left: columnOf(left) - 1,
      right: columnOf(right) - 1,
    };
  });
}

/** The number of cells from A1 to the last row and column that have a value. */
export function areaOf(xml: string): number {
  let rows = 0;
  let columns = 0;
  let area = 0;
  for (const [tag, letters = '', row] of xml.matchAll(/\sr=["']([A-Z]{0,9})(\d+)["'][^<>]{0,200}>/g)) {
    rows = Math.max(rows, Number(row));
    if (letters === '' || tag.endsWith('/>')) continue;
    columns = Math.max(columns, columnOf(letters));
    area = rows * columns;
  }
  return Math.max(area, rows);
}

/** A is 1, and AA is 27. */
function columnOf(letters: string): number {
  return letters.split('').reduce((sum, letter) => sum * 26 + letter.charCodeAt(0) - 64, 0);
}

function lettersOf(column: number): string {
  return column < 1 ? '' : lettersOf(Math.floor((column - 1) / 26)) + String.fromCharCode(65 + ((column - 1) % 26));
}
