import { missingEtcd } from '../../support/programs/etcd-binary.ts';
import { missingTools } from '../../support/programs/tools.ts';
import { flawedForms, shortForm, type ShortForm, TOOLS } from './forms.ts';

const form: ShortForm = { database: 'etcd', skip: missingTools(TOOLS) || missingEtcd() };
shortForm(form);
flawedForms(form, {
  'no-claims': ['none', /^duplicate: [1-9]/m],
  'no-fence': ['late', /the late attempt took effect/],
  'no-write': ['none', /lost: [1-9]/],
});
