import { numbered, SEGMENT } from '../log/names.ts';
import { unitPosition } from '../log/record.ts';

/** The factor that converts a revision of the database to the position of a record's first unit; see {@link unitPosition}. */
const UNITS = unitPosition(1);

/**
 * The tables and functions that store documents, and that put all changes into one order.
 *
 * Every version of a document stays for some minutes, so that a node can read everything as of one position, in as many
 * statements as it takes, without a transaction that stays open and keeps the server from cleaning up.
 *
 * Positions are assigned under a lock and without gaps. A sequence would not do: a transaction that commits late has a lower
 * number than what has been read already, and its event is lost, as happened to Eventuous, Marten, and commanded/eventstore.
 */
export const DOCUMENTS = `
CREATE TABLE change (
  revision bigint PRIMARY KEY,
  -- Differs in a copy of the database that went another way from here: how nodes notice a failover that lost changes.
  mark uuid NOT NULL DEFAULT gen_random_uuid(),
  -- Position of the newest document below log/.
  logged bigint NOT NULL,
  at timestamptz NOT NULL DEFAULT clock_timestamp()
);
INSERT INTO change (revision, logged) VALUES (0, 0);

CREATE TABLE document (
  name text COLLATE "C" NOT NULL,
  revision bigint NOT NULL,
  -- Position of the change that replaced or removed it.
  until bigint,
  expires timestamptz,
  value bytea NOT NULL,
  outcome text, -- of the units of a record
  PRIMARY KEY (name, revision)
);
ALTER TABLE document ALTER value SET STORAGE EXTERNAL; -- compressed already
CREATE UNIQUE INDEX document_current ON document (name) WHERE until IS NULL;
CREATE INDEX document_past ON document (until) WHERE until IS NOT NULL;
CREATE INDEX document_expiring ON document (expires) WHERE until IS NULL AND expires IS NOT NULL;
CREATE INDEX document_log ON document (revision) WHERE name >= 'log/' AND name < 'log0';

-- Versions that ended at or before this revision are gone.
CREATE TABLE horizon (revision bigint NOT NULL);
INSERT INTO horizon VALUES (0);

CREATE FUNCTION verify(known bigint, known_mark uuid) RETURNS void LANGUAGE plpgsql STABLE
SECURITY DEFINER SET search_path FROM CURRENT AS $$
BEGIN
  IF known IS NOT NULL AND NOT EXISTS (SELECT FROM change WHERE revision = known AND mark = known_mark) THEN
    RAISE EXCEPTION 'the database does not have revision % as this node has seen it', known USING ERRCODE = 'IP001';
  END IF;
END $$;

CREATE FUNCTION require_versions(since bigint) RETURNS void LANGUAGE plpgsql STABLE
SECURITY DEFINER SET search_path FROM CURRENT AS $$
BEGIN
  IF since < (SELECT revision FROM horizon) THEN
    RAISE EXCEPTION 'versions of revision % are no longer there', since USING ERRCODE = 'IP002';
  END IF;
END $$;

-- One change at a time, in the order of their positions. A row that each change updates would order them too, and become
-- slower with each one while any transaction of the server stays open.
CREATE FUNCTION begin_change(known bigint, known_mark uuid) RETURNS change LANGUAGE plpgsql AS $$
DECLARE latest change;
BEGIN
  IF current_setting('transaction_isolation') <> 'read committed' THEN
    RAISE EXCEPTION 'ippool needs the isolation level read committed: ALTER ROLE % RESET default_transaction_isolation',
      session_user USING ERRCODE = '0A000';
  END IF;
  IF current_setting('synchronous_commit') IN ('off', 'local') THEN -- acknowledged changes would be lost
    PERFORM set_config('synchronous_commit', 'on', true);
  END IF;
  -- Neither a client that is frozen in its transaction may keep the lock, nor one wait for it that has given up long ago.
  PERFORM set_config('idle_in_transaction_session_timeout', '5s', true), set_config('lock_timeout', '3s', true);
  PERFORM set_config('client_min_messages', 'warning', true); -- a commit that was not replicated succeeds with one
  PERFORM set_config('ippool.writes', 'on', true); -- only a superuser can create a function with it
  PERFORM pg_advisory_xact_lock(1768976495, 'document'::regclass::oid::int);
  PERFORM verify(known, known_mark); -- from here on, statements see everything that was committed before
  SELECT * INTO latest FROM change ORDER BY revision DESC LIMIT 1;
  RETURN latest;
END $$;

-- Whoever wrote it needs no notification.
CREATE FUNCTION end_change(latest change, is_logged boolean, by text DEFAULT '') RETURNS change LANGUAGE plpgsql AS $$
DECLARE made change;
BEGIN
  INSERT INTO change (revision, logged)
    VALUES (latest.revision + 1, CASE WHEN is_logged THEN latest.revision + 1 ELSE latest.logged END) RETURNING * INTO made;
  IF is_logged THEN PERFORM pg_notify(current_schema(), by); END IF;
  RETURN made;
END $$;

CREATE FUNCTION change_documents(
  known bigint, known_mark uuid, names text[], required bytea[], put_names text[], put_values bytea[], removed text[],
  state jsonb,
  OUT is_done boolean, OUT revision bigint, OUT mark uuid, OUT there jsonb
) LANGUAGE plpgsql SECURITY DEFINER SET search_path FROM CURRENT AS $$
#variable_conflict use_column
DECLARE latest change := begin_change(known, known_mark);
DECLARE part text;
BEGIN
  SELECT coalesce(bool_and(d.value IS NOT DISTINCT FROM c.value), true),
      jsonb_agg(CASE WHEN d.name IS NOT NULL THEN jsonb_build_array(d.revision, encode(d.value, 'hex')) END ORDER BY c.place)
    INTO is_done, there
    FROM unnest(names, required) WITH ORDINALITY AS c (name, value, place)
    LEFT JOIN document d ON d.name = c.name AND d.until IS NULL AND (d.expires IS NULL OR d.expires > now());
  IF is_done AND cardinality(put_names) + cardinality(removed) > 0 THEN
    latest := end_change(latest, EXISTS (SELECT FROM unnest(put_names) AS name WHERE name LIKE 'log/%'));
    UPDATE document SET until = latest.revision WHERE until IS NULL AND name = ANY (put_names || removed);
    FOREACH part IN ARRAY removed LOOP
      CONTINUE WHEN part NOT LIKE '%/';
      UPDATE document SET until = latest.revision
        WHERE until IS NULL AND name >= part AND name < left(part, -1) || '0'; -- the character behind the slash
    END LOOP;
    INSERT INTO document (name, revision, value)
      SELECT name, latest.revision, value FROM unnest(put_names, put_values) AS put (name, value);
    IF EXISTS (SELECT FROM unnest(put_names) AS name WHERE name LIKE 'log/segment/%') THEN
      DELETE FROM changed_aspect; -- units of a segment build on a state of that segment
      DELETE FROM changed_span;
    END IF;
    IF '${numbered(SEGMENT, 1)}' = ANY (put_names) THEN PERFORM clear_state(); END IF;
    IF state <> '{}' THEN PERFORM add_state(state); END IF;
  END IF;
  revision := latest.revision;
  mark := latest.mark;
END $$;

CREATE FUNCTION append(
  known bigint, known_mark uuid, record text, content bytea, fence text, word bytea, segment text, next text, units jsonb, are_apart boolean,
  OUT result text, OUT revision bigint, OUT mark uuid, OUT logged bigint, OUT judged text
) LANGUAGE plpgsql SECURITY DEFINER SET search_path FROM CURRENT
-- A plan that was made while the tables were nearly empty would scan them for as long as the connection lasts.
SET enable_seqscan = off SET plan_cache_mode = force_generic_plan AS $$
#variable_conflict use_column
DECLARE latest change := begin_change(known, known_mark);
DECLARE since bigint;
BEGIN
  logged := latest.logged;
  IF EXISTS (SELECT FROM document WHERE name = record) THEN
    result := 'present';
  ELSIF NOT EXISTS (SELECT FROM document WHERE name = fence AND until IS NULL AND value = word) THEN
    result := 'fenced';
  ELSIF EXISTS (SELECT FROM document WHERE name = next AND until IS NULL) THEN
    result := 'closed';
  ELSE
    result := 'appended';
    PERFORM add_month(now());
    latest := end_change(latest, true, fence);
    SELECT d.revision INTO since FROM document AS d WHERE name = segment AND until IS NULL;
    IF since IS NOT NULL AND are_apart THEN judged := judge_apart(units, since * ${UNITS});
    ELSIF since IS NOT NULL THEN judged := judge(units, since * ${UNITS}, latest.revision * ${UNITS});
    END IF;
    INSERT INTO document (name, revision, value, outcome) VALUES (record, latest.revision, content, judged);
  END IF;
  revision := latest.revision;
  mark := latest.mark;
END $$;

CREATE FUNCTION announce(known bigint, known_mark uuid, put_name text, content bytea, lifetime interval) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path FROM CURRENT AS $$
DECLARE latest change := end_change(begin_change(known, known_mark), false);
BEGIN
  UPDATE document SET until = latest.revision WHERE until IS NULL AND name = put_name;
  INSERT INTO document (name, revision, expires, value)
    VALUES (put_name, latest.revision, clock_timestamp() + lifetime, content);
END $$;

-- Deletes what nobody reads any more.
CREATE FUNCTION purge(age interval, retention interval) RETURNS void LANGUAGE plpgsql SECURITY DEFINER SET search_path FROM CURRENT AS $$
DECLARE latest change := begin_change(NULL, NULL);
DECLARE past bigint := (SELECT revision FROM horizon);
-- From the old end: others wait meanwhile, and an hour may have a million changes.
DECLARE since bigint := coalesce((SELECT revision FROM change WHERE revision > past AND at > clock_timestamp() - age
  ORDER BY revision LIMIT 1) - 1, latest.revision);
BEGIN
  IF since > past THEN
    UPDATE horizon SET revision = since;
    DELETE FROM document WHERE until <= since;
  END IF;
  DELETE FROM document WHERE until IS NULL AND expires < clock_timestamp() - age;
  PERFORM add_month(now() + interval '1 week'), drop_months(retention);
  -- A node that was away for longer cannot know whether it continues where it was. The newest ones stay: after a pause of the
  -- server, or when its clock was set, all are old.
  DELETE FROM change WHERE revision < latest.revision - 10000 AND revision <
    (SELECT revision FROM change WHERE at > clock_timestamp() - interval '1 hour' ORDER BY revision LIMIT 1);
END $$;
`;
