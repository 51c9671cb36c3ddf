import { fullForm } from './forms.ts';

fullForm('postgres');
