import type { MenuAction } from '../menu.tsx';
import { linkTo } from '../route.ts';

/** Leads to the forecast from lists that show utilization: the fullest network is not always the first to fill up. */
export const FORECAST_ACTION: MenuAction = ['Which fills up first?', () => location.assign(linkTo(''))];
