import { linkTo } from '../route.ts';

/** A link to the forecast, for lists that show utilization: the fullest network is not always the first to fill up. */
export function ForecastLink() {
  return <a href={linkTo('')}>Which fills up first?</a>;
}
