import { Template } from '../../../api/schemas/networks.ts';
import { checker } from '../../../api/validation/validate.ts';
import { PoolError } from '../../../base/errors.ts';

/** Named sets of default settings for new networks. They come from the `--templates` file, so that all nodes and tenants can use them. */
export class Templates {
  readonly #all = new Map<string, Template>();

  /** @throws PoolError `usage` if a template is invalid */
  constructor(templates: Readonly<Record<string, unknown>> = {}) {
    const check = checker(Template);
    for (const [name, template] of Object.entries(templates)) {
      const checked = check(template);
      if ('problem' in checked) {
        const text = `The template ${name} in the --templates file is invalid: ${checked.problem.message}`;
        throw new PoolError('usage', text, { field: 'templates' });
      }
      this.#all.set(name, checked.value);
    }
  }

  /** Fills in the fields that a body omits from the template that it names. @throws PoolError `invalid_request` */
  complete<Body extends object>({ template: name, ...body }: Body & { template?: string | null }) {
    const template = typeof name === 'string' ? this.#all.get(name) : {};
    if (template) return { ...template, ...body };
    const text = `template is invalid: the --templates file has no template ${String(name)}`;
    throw new PoolError('invalid_request', text, { field: 'template' });
  }
}
