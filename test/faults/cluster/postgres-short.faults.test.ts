import { shortForm } from './forms.ts';

shortForm('postgres');
