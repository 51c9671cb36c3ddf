import type { ComponentChildren } from 'preact';
import { useCurl } from '../curl.ts';
import { CommandText, CopyButton } from '../parts.tsx';
import { type ApiCall, exampleOf, objectIn, type Schema, typeOf } from './document.ts';

/** Shows an operation as one line that expands to its parameters, body, and responses. */
export function OperationView({ call: { method, path, operation } }: { readonly call: ApiCall }) {
  const body = operation.requestBody?.content['application/json']?.schema;
  const curlOf = useCurl();
  const example = curlOf({ method, path, body: body && exampleOf(body) });
  const good = Object.entries(operation.responses).filter(isSuccess);
  const bad = Object.entries(operation.responses).filter((each) => !isSuccess(each));

  return (
    <details class="operation" id={operation.operationId}>
      <summary>
        <b class={`method ${method.toLowerCase()}`}>{method}</b> <code>{path}</code> <span>{operation.summary}</span>
      </summary>
      <div class="command">
        <CommandText text={example} />
        <CopyButton text={example} />
      </div>
      {operation.parameters.length > 0 && (
        <Fields title="Parameters">
          {operation.parameters.map((parameter) => (
            <Field
              key={parameter.name}
              name={parameter.name}
              type={`${typeOf(parameter.schema)}, in the ${parameter.in}`}
              isRequired={parameter.required}
              text={parameter.description}
            />
          ))}
        </Fields>
      )}
      {body && <ObjectView title="Body" schema={body} />}
      {good.map(([status, { description, content = {} }]) => {
        const [schema] = Object.values(content).map((each) => each.schema);
        return schema ? (
          <ObjectView key={status} title={`Response ${status}`} schema={schema} />
        ) : (
          <p key={status}>
            Response {status}: {description}
          </p>
        );
      })}
      <Fields title="Errors">
        {bad.map(([status, { description }]) => (
          <Field key={status} name={status} text={description} />
        ))}
      </Fields>
    </details>
  );
}

const isSuccess = ([status]: readonly [string, unknown]) => status.startsWith('2');

/** The members of an object, or of the objects in a list. */
function ObjectView({ title, schema }: { readonly title: string; readonly schema: Schema }) {
  const object = objectIn(schema);
  const isList = schema.type === 'array';
  if (!object) return <p>{`${title}: ${typeOf(schema)}`}</p>;
  return (
    <Fields title={isList ? `${title}: a list of objects` : title}>
      {Object.entries(object.properties ?? {}).map(([name, member]) => (
        <Field
          key={name}
          name={name}
          type={typeOf(member)}
          isRequired={title === 'Body' && (object.required ?? []).includes(name)}
          text={member.description ?? ''}
        />
      ))}
    </Fields>
  );
}

function Fields({ title, children }: { readonly title: string; readonly children: ComponentChildren }) {
  return (
    <section>
      <h3>{title}</h3>
      <dl class="members">{children}</dl>
    </section>
  );
}

interface FieldProps {
  readonly name: string;
  readonly type?: string;
  readonly isRequired?: boolean;
  readonly text: string;
}

function Field({ name, type, isRequired = false, text }: FieldProps) {
  return (
    <div>
      <dt>
        <code>{name}</code> {isRequired && <small class="tag">required</small>}
      </dt>
      <dd>
        {type !== undefined && <small>{type}</small>} {text}
      </dd>
    </div>
  );
}
