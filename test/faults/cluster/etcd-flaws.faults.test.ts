import { flawedForms } from './forms.ts';

flawedForms('etcd', {
  'no-claims': ['none', /^duplicate: [1-9]/m],
  'no-fence': ['late', /the late attempt took effect/],
  'no-write': ['none', /lost: [1-9]/],
});
