import { linkTo } from '../route.ts';

/** For lists that say how full networks are: the fullest need not be the one that fills up first. */
export function ForecastLink() {
  return <a href={linkTo('')}>Which fills up first?</a>;
}
