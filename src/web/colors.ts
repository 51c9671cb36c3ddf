/**
 * Resolves the style sheet's colors for an element in the current light or dark theme, for drawing on a canvas.
 *
 * @param names the names of CSS custom properties, without the leading dashes
 */
export function colorsOf<Name extends string>(
  element: HTMLElement,
  names: readonly Name[],
): Readonly<Record<Name, string>> {
  const before = element.style.color;
  const entries = names.map((name) => {
    element.style.color = `var(--${name})`;
    return [name, getComputedStyle(element).color] as const;
  });
  element.style.color = before;
  return Object.fromEntries(entries) as Record<Name, string>;
}
