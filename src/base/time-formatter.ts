/**
 * Formats times as RFC 3339, exactly as `toISOString` does. That method costs about 3% of an allocation request, so it is called only
 * when the second has changed.
 */
export class TimeFormatter {
  #second = Number.NaN;
  /** The formatted time of `#second`, up to and including the decimal point. */
  #prefix = '';

  /** @param at milliseconds since 1970 */
  format(at: number): string {
    const whole = Math.trunc(at);
    const second = Math.floor(whole / 1000);
    if (second !== this.#second) {
      this.#prefix = new Date(whole).toISOString().slice(0, -'000Z'.length);
      this.#second = second;
    }
    return `${this.#prefix}${String(whole - second * 1000).padStart(3, '0')}Z`;
  }
}
