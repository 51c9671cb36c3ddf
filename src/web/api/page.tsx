import { type ApiDocument, callsByTopic, withoutReferences } from './document.ts';
import { OperationView } from './operation.tsx';
import { useLoaded } from '../live.ts';
import type { PageProps } from '../page.ts';
import { CurlCommand, ErrorMessage } from '../parts.tsx';
import { consoleUrlOf } from '../root.ts';
import { setQuery } from '../route.ts';

/** The API reference, rendered from the OpenAPI document that the service also serves to programs. */
export function ApiPage({ client, route }: PageProps) {
  const load = async () => withoutReferences((await client.openApi()) as ApiDocument);
  const { value, error } = useLoaded(undefined, load, [client]);
  const text = route.query.get('text') ?? '';
  const topics = value ? [...callsByTopic(value, text)] : [];

  return (
    <>
      <div class="tools">
        <h1>API</h1>
        <input
          type="search"
          aria-label="Search the API"
          placeholder="allocate, split, POST …"
          value={text}
          onInput={({ currentTarget }) => setQuery({ text: currentTarget.value })}
        />
        <a class="button" href={consoleUrlOf('/api/v1/openapi.json')}>
          OpenAPI document
        </a>
      </div>
      <ErrorMessage error={error} />
      {value && (
        <p class="hint">
          Version {value.info.version}. JSON over HTTP. Once there is a token, each request needs one:{' '}
          <code>Authorization: Bearer ipp_…</code>
        </p>
      )}
      {topics.map(([topic, calls]) => (
        <section key={topic} class="topic">
          <h2>{topic}</h2>
          {calls.map((call) => (
            <OperationView key={call.operation.operationId} call={call} />
          ))}
        </section>
      ))}
      {value && topics.length === 0 && <p class="empty">No operation matches.</p>}
      <CurlCommand path="/api/v1/openapi.json" />
    </>
  );
}
