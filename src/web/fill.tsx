import { NEARLY_FULL } from '../api/wording/percent.ts';

/** Returns the CSS class that highlights the row or heading of a full or nearly full network. */
export function fillLook(percent = 0): string {
  return percent >= 100 ? 'is-full' : percent >= NEARLY_FULL ? 'is-nearly-full' : '';
}

/** Says in words what {@link fillLook} says in color. */
export function FillTag({ percent = 0 }: { readonly percent: number | undefined }) {
  if (percent < NEARLY_FULL) return null;
  return percent >= 100 ? <small class="pill alarm">Full</small> : <small class="pill warn">Nearly full</small>;
}
