import { sized } from '../../support/size.ts';
import { fullForm, shortForm } from './forms.ts';

sized(shortForm, fullForm)('postgres');
