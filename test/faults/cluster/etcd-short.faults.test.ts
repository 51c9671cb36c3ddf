import { shortForm } from './forms.ts';

shortForm('etcd');
