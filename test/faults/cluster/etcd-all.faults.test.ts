import { fullForm } from './forms.ts';

fullForm('etcd');
