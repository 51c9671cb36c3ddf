-- pg_dump --inserts of a database that the build with step 2 of the schema wrote. Never write it again.
-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)
SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;
CREATE SCHEMA ippool;
CREATE TYPE ippool.span_of_inet AS RANGE (
    subtype = inet,
    multirange_type_name = ippool.span_of_inet_multirange
);
CREATE TYPE ippool.span_of_text AS RANGE (
    subtype = text,
    multirange_type_name = ippool.span_of_text_multirange,
    collation = pg_catalog."C"
);
CREATE FUNCTION ippool.add_month(moment timestamp with time zone) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
  first timestamp := date_trunc('month', moment AT TIME ZONE 'UTC');
  part text := to_char(first, '"history_"YYYY_MM');
  day text := 'YYYY-MM-DD"T00:00Z"'; -- the same in every DateStyle
BEGIN
  IF to_regclass(part) IS NOT NULL THEN RETURN; END IF;
  EXECUTE format('CREATE TABLE %I (LIKE history INCLUDING DEFAULTS)', part);
  EXECUTE format('ALTER TABLE history ATTACH PARTITION %I FOR VALUES FROM (%L) TO (%L)', part,
    to_char(first, day), to_char(first + interval '1 month', day));
END $$;
CREATE FUNCTION ippool.add_state(events jsonb) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
  INSERT INTO network SELECT * FROM jsonb_populate_recordset(NULL::network, events->'network_added');
  INSERT INTO container SELECT * FROM jsonb_populate_recordset(NULL::container, events->'container_added');
  INSERT INTO reservation SELECT * FROM jsonb_populate_recordset(NULL::reservation, events->'reservation_added');
  INSERT INTO allocation SELECT * FROM jsonb_populate_recordset(NULL::allocation, events->'ip_allocated');
  INSERT INTO account SELECT * FROM jsonb_populate_recordset(NULL::account, events->'account_set');
END $$;
CREATE FUNCTION ippool.announce(known bigint, known_mark uuid, put_name text, content bytea, lifetime interval) RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'ippool', 'pg_temp'
    AS $$
DECLARE latest change := end_change(begin_change(known, known_mark), false);
BEGIN
  UPDATE document SET until = latest.revision WHERE until IS NULL AND name = put_name;
  INSERT INTO document (name, revision, expires, value)
    VALUES (put_name, latest.revision, clock_timestamp() + lifetime, content);
END $$;
CREATE FUNCTION ippool.append(known bigint, known_mark uuid, record text, content bytea, fence text, word bytea, segment text, next text, units jsonb, are_apart boolean, OUT result text, OUT revision bigint, OUT mark uuid, OUT logged bigint, OUT judged text) RETURNS record
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'ippool', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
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
    IF since IS NOT NULL AND are_apart THEN judged := judge_apart(units, since * 1024);
    ELSIF since IS NOT NULL THEN judged := judge(units, since * 1024, latest.revision * 1024);
    END IF;
    INSERT INTO document (name, revision, value, outcome) VALUES (record, latest.revision, content, judged);
  END IF;
  revision := latest.revision;
  mark := latest.mark;
END $$;
CREATE FUNCTION ippool.apply(event jsonb) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE kept jsonb := '{}';
BEGIN
  INSERT INTO history SELECT (jsonb_populate_record(NULL::history, event || jsonb_build_object('recorded', now()))).*;
  CASE event->>'type'
  WHEN 'ip_allocated' THEN
    INSERT INTO allocation SELECT * FROM jsonb_populate_record(NULL::allocation, event)
      WHERE EXISTS (SELECT FROM network WHERE id = event->>'network');
  WHEN 'ip_updated', 'ip_adopted' THEN -- with all attributes
    DELETE FROM allocation WHERE vrf = event->>'vrf' AND ip = (event->>'ip')::inet
      RETURNING jsonb_build_object('id', id, 'has_own_id', has_own_id, 'allocated_at', allocated_at) INTO kept;
    INSERT INTO allocation SELECT * FROM jsonb_populate_record(NULL::allocation, event || kept) WHERE kept IS NOT NULL;
  WHEN 'ip_released' THEN
    DELETE FROM allocation WHERE vrf = event->>'vrf' AND ip = (event->>'ip')::inet;
  WHEN 'network_added' THEN
    INSERT INTO network SELECT * FROM jsonb_populate_record(NULL::network, event);
  WHEN 'network_updated' THEN -- with all settings; CIDR and gateway only when they change
    DELETE FROM network WHERE id = event->>'id'
      RETURNING jsonb_build_object('created_at', created_at, 'created_by', created_by, 'cidr', cidr, 'gateway', gateway) INTO kept;
    INSERT INTO network SELECT * FROM jsonb_populate_record(NULL::network, kept || event) WHERE kept IS NOT NULL;
  WHEN 'network_removed' THEN
    DELETE FROM network WHERE id = event->>'id';
    DELETE FROM reservation WHERE network = event->>'id';
  WHEN 'networks_reshaped' THEN -- what is at an address stays there
    SELECT jsonb_build_object('created_at', created_at, 'created_by', created_by) INTO kept FROM network WHERE id = event->>'id';
    DELETE FROM network WHERE event->'before' ? id;
    INSERT INTO network SELECT (jsonb_populate_record(NULL::network, part || CASE part->>'id' WHEN event->>'id' THEN kept ELSE '{}' END)).*
      FROM jsonb_array_elements(event->'parts') AS part;
    UPDATE allocation AS a SET network = part->>'id', vrf = part->>'vrf', has_own_id = has_own_id OR a.vrf <> part->>'vrf' FROM jsonb_array_elements(event->'parts') AS part
      WHERE a.vrf = event->>'vrf' AND event->'before' ? a.network AND a.ip <<= (part->>'cidr')::inet;
    UPDATE reservation AS r SET network = part->>'id' FROM jsonb_array_elements(event->'parts') AS part
      WHERE event->'before' ? r.network AND split_part(r.range, '-', 1)::inet <<= (part->>'cidr')::inet;
  WHEN 'reservation_added' THEN
    INSERT INTO reservation SELECT * FROM jsonb_populate_record(NULL::reservation, event)
      WHERE EXISTS (SELECT FROM network WHERE id = event->>'network');
  WHEN 'reservation_removed' THEN
    DELETE FROM reservation WHERE network = event->>'network' AND id = event->>'id';
  WHEN 'container_added' THEN
    INSERT INTO container SELECT * FROM jsonb_populate_record(NULL::container, event);
  WHEN 'container_updated' THEN -- with all settings
    DELETE FROM container WHERE id = event->>'id'
      RETURNING jsonb_build_object('created_at', created_at, 'created_by', created_by) INTO kept;
    INSERT INTO container SELECT * FROM jsonb_populate_record(NULL::container, event || kept) WHERE kept IS NOT NULL;
  WHEN 'container_removed' THEN
    DELETE FROM container WHERE id = event->>'id';
  WHEN 'account_set' THEN -- with all that is known
    DELETE FROM account WHERE key = event->>'key';
    INSERT INTO account SELECT * FROM jsonb_populate_record(NULL::account, event);
  WHEN 'account_removed' THEN
    DELETE FROM account WHERE key = event->>'key';
  ELSE
  END CASE;
END $$;
SET default_tablespace = '';
SET default_table_access_method = heap;
CREATE TABLE ippool.change (
    revision bigint NOT NULL,
    mark uuid DEFAULT gen_random_uuid() NOT NULL,
    logged bigint NOT NULL,
    at timestamp with time zone DEFAULT clock_timestamp() NOT NULL
);
CREATE FUNCTION ippool.begin_change(known bigint, known_mark uuid) RETURNS ippool.change
    LANGUAGE plpgsql
    AS $$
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
CREATE FUNCTION ippool.change_documents(known bigint, known_mark uuid, names text[], required bytea[], put_names text[], put_values bytea[], removed text[], state jsonb, OUT is_done boolean, OUT revision bigint, OUT mark uuid, OUT there jsonb) RETURNS record
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'ippool', 'pg_temp'
    AS $$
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
    IF 'log/segment/0000000001' = ANY (put_names) THEN PERFORM clear_state(); END IF;
    IF state <> '{}' THEN PERFORM add_state(state); END IF;
  END IF;
  revision := latest.revision;
  mark := latest.mark;
END $$;
CREATE FUNCTION ippool.clear_state() RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
  IF EXISTS (SELECT FROM network) OR EXISTS (SELECT FROM container) OR EXISTS (SELECT FROM account) THEN
    TRUNCATE network, container, reservation, allocation, account;
  END IF;
END $$;
CREATE FUNCTION ippool.default_status() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
  NEW.status := CASE WHEN NEW.drain THEN 'deprecated' ELSE 'active' END;
  RETURN NEW;
END $$;
CREATE FUNCTION ippool.drop_months(retention interval) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE part text;
BEGIN
  PERFORM set_config('lock_timeout', '100ms', true);
  FOR part IN SELECT relname FROM pg_inherits JOIN pg_class ON oid = inhrelid WHERE inhparent = 'history'::regclass
      AND relname::text COLLATE "C" < to_char((now() - retention) AT TIME ZONE 'UTC', '"history_"YYYY_MM') LOOP
    EXECUTE format('DROP TABLE %I', part);
  END LOOP;
EXCEPTION WHEN lock_not_available THEN NULL; -- somebody reads it: later
END $$;
CREATE FUNCTION ippool.end_change(latest ippool.change, is_logged boolean, by text DEFAULT ''::text) RETURNS ippool.change
    LANGUAGE plpgsql
    AS $$
DECLARE made change;
BEGIN
  INSERT INTO change (revision, logged)
    VALUES (latest.revision + 1, CASE WHEN is_logged THEN latest.revision + 1 ELSE latest.logged END) RETURNING * INTO made;
  IF is_logged THEN PERFORM pg_notify(current_schema(), by); END IF;
  RETURN made;
END $$;
CREATE FUNCTION ippool.holds(claim jsonb, decided bigint, claims jsonb) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
DECLARE
  kind text := claim->>0;
  net text := claim->>1;
  first inet; last inet; domain text;
BEGIN
  IF kind = 'same' THEN
    RETURN NOT EXISTS (SELECT FROM changed_aspect WHERE aspect = net AND at > decided);
  ELSIF kind = 'own id' THEN -- [id, the same as a derived one is written, its VRF, its address]
    RETURN NOT EXISTS (SELECT FROM allocation WHERE has_own_id AND id = net) AND NOT EXISTS
      (SELECT FROM allocation WHERE vrf = claim->>3 AND ip = (claim->>4)::inet AND NOT has_own_id AND id = claim->>2);
  END IF;
  SELECT vrf INTO domain FROM network WHERE id = net;
  IF kind = 'own network' THEN RETURN NOT FOUND; END IF;
  IF NOT FOUND THEN RETURN false; END IF;
  CASE kind
  WHEN 'own vm' THEN -- [network, nic, spellings of the VM…]
    RETURN NOT EXISTS (SELECT FROM allocation WHERE network = net AND vm_id <> '' AND nic = claim->>2 AND vm_id = claim->>3)
      AND (claim->>4 IS NULL OR NOT EXISTS (SELECT FROM allocation
        WHERE network = net AND vm_id <> '' AND nic = claim->>2 AND vm_id IN (claim->>4, claim->>5)));
  WHEN 'own key' THEN
    RETURN NOT EXISTS (SELECT FROM allocation WHERE network = net AND vm_id = '' AND key = claim->>2);
  WHEN 'own mac' THEN -- [network, mac, spellings of the VM…]
    RETURN NOT EXISTS (SELECT FROM allocation WHERE network = net AND mac = claim->>2 AND vm_id <> '' AND vm_id <> claim->>3
      AND (claim->>4 IS NULL OR lower(vm_id) <> lower(claim->>3)));
  ELSE
    first := claim->>2;
    last := claim->>3;
  END CASE;
  CASE kind
  WHEN 'take' THEN
    RETURN NOT EXISTS (SELECT FROM
        (SELECT end_ip FROM allocation WHERE vrf = domain AND ip <= last ORDER BY ip DESC LIMIT 1) AS before WHERE end_ip >= first)
      AND NOT EXISTS (SELECT FROM changed_span WHERE network = net AND ip BETWEEN first AND last AND at > decided)
      AND NOT EXISTS (SELECT FROM changed_span
        WHERE network = net AND ip <> end_ip AND ip < first AND end_ip >= first AND at > decided);
  WHEN 'hold' THEN
    RETURN EXISTS (SELECT FROM allocation WHERE vrf = domain AND ip = first AND end_ip = last AND network = net)
      AND NOT EXISTS (SELECT FROM changed_span WHERE network = net AND ip = first AND at > decided);
  WHEN 'clear' THEN
    RETURN NOT EXISTS (SELECT FROM (
        (SELECT ip FROM allocation WHERE vrf = domain AND ip BETWEEN first AND last)
        UNION ALL SELECT ip FROM
        (SELECT ip, end_ip FROM allocation WHERE vrf = domain AND ip < first ORDER BY ip DESC LIMIT 1) AS before
        WHERE end_ip >= first
      ) AS found WHERE ip NOT IN (SELECT (held->>2)::inet FROM jsonb_array_elements(claims) AS held
        WHERE held->>0 = 'hold' AND held->>1 = net));
  END CASE;
END $$;
CREATE FUNCTION ippool.judge(units jsonb, since bigint, record bigint) RETURNS text
    LANGUAGE plpgsql
    AS $$
DECLARE
  outcome text := '';
  unit jsonb; claims jsonb; part jsonb; decided bigint; is_admitted boolean;
BEGIN
  FOR place IN 0 .. jsonb_array_length(units) - 1 LOOP
    unit := units->place;
    decided := unit->0;
    claims := unit->1;
    is_admitted := decided >= since;
    FOR i IN 0 .. jsonb_array_length(claims) - 1 LOOP
      EXIT WHEN NOT is_admitted;
      is_admitted := holds(claims->i, decided, claims);
    END LOOP;
    outcome := outcome || is_admitted::int;
    CONTINUE WHEN NOT is_admitted;
    FOR i IN 0 .. jsonb_array_length(claims) - 1 LOOP
      part := claims->i;
      CONTINUE WHEN part->>0 <> 'hold';
      INSERT INTO changed_span VALUES (part->>1, (part->>2)::inet, (part->>3)::inet, record + place)
        ON CONFLICT (network, ip, end_ip) DO UPDATE SET at = excluded.at;
    END LOOP;
    INSERT INTO changed_aspect SELECT DISTINCT aspect, record + place FROM jsonb_array_elements_text(unit->2) AS aspect
      ON CONFLICT (aspect) DO UPDATE SET at = excluded.at;
    FOR i IN 0 .. jsonb_array_length(unit->3) - 1 LOOP
      PERFORM apply(unit->3->i);
    END LOOP;
  END LOOP;
  RETURN outcome;
END $$;
CREATE FUNCTION ippool.judge_apart(units jsonb, since bigint, OUT outcome text) RETURNS text
    LANGUAGE plpgsql
    AS $$
BEGIN
  WITH judged AS MATERIALIZED (
    SELECT place, row, value->3->0->>'actor' AS actor, decided >= since
        AND NOT EXISTS (SELECT FROM changed_aspect WHERE aspect = claims->0->>1 AND at > decided)
        AND EXISTS (SELECT FROM network WHERE id = row.network)
        AND NOT EXISTS (SELECT FROM (SELECT end_ip FROM allocation AS a WHERE a.vrf = row.vrf AND a.ip <= row.ip
          ORDER BY a.ip DESC LIMIT 1) AS before WHERE before.end_ip >= row.ip)
        AND NOT EXISTS (SELECT FROM changed_span AS c WHERE c.network = row.network AND c.ip = row.ip AND at > decided)
        AND NOT EXISTS (SELECT FROM changed_span AS c WHERE c.network = row.network AND c.ip <> c.end_ip
          AND row.ip BETWEEN c.ip AND c.end_ip AND at > decided)
        AND NOT EXISTS (SELECT FROM allocation AS a WHERE a.vm_id <> '' AND a.network = row.network AND a.nic = row.nic
          AND a.vm_id = ANY (ARRAY[claims->2->>3, claims->2->>4, claims->2->>5])) AS is_admitted
      FROM jsonb_array_elements(units) WITH ORDINALITY AS unit (value, place),
        LATERAL (SELECT (value->0)::bigint AS decided, value->1 AS claims) AS parts,
        LATERAL jsonb_populate_record(NULL::allocation, value->3->0) AS row
  ), added AS (INSERT INTO allocation SELECT (row).* FROM judged WHERE is_admitted),
    told AS (INSERT INTO history (at, type, actor, vrf, network, ip, end_ip, vm_id, nic)
      SELECT (row).updated_at, 'ip_allocated', actor, (row).vrf, (row).network, (row).ip, (row).end_ip, (row).vm_id, (row).nic
      FROM judged WHERE is_admitted)
  SELECT string_agg(is_admitted::int::text, '' ORDER BY place) INTO outcome FROM judged;
END $$;
CREATE FUNCTION ippool.purge(age interval, retention interval) RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'ippool', 'pg_temp'
    AS $$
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
CREATE FUNCTION ippool.refuse_write() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
  RAISE EXCEPTION 'ippool maintains the table %: change it through the API or the command line', TG_TABLE_NAME
    USING ERRCODE = '42501';
END $$;
CREATE FUNCTION ippool.require_versions(since bigint) RETURNS void
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'ippool', 'pg_temp'
    AS $$
BEGIN
  IF since < (SELECT revision FROM horizon) THEN
    RAISE EXCEPTION 'versions of revision % are no longer there', since USING ERRCODE = 'IP002';
  END IF;
END $$;
CREATE FUNCTION ippool.verify(known bigint, known_mark uuid) RETURNS void
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'ippool', 'pg_temp'
    AS $$
BEGIN
  IF known IS NOT NULL AND NOT EXISTS (SELECT FROM change WHERE revision = known AND mark = known_mark) THEN
    RAISE EXCEPTION 'the database does not have revision % as this node has seen it', known USING ERRCODE = 'IP001';
  END IF;
END $$;
CREATE TABLE ippool.account (
    key text NOT NULL COLLATE pg_catalog."C",
    name text,
    provider text,
    external_id text,
    description text,
    platform text,
    tier text,
    environment text,
    regions text[],
    created_at timestamp with time zone NOT NULL,
    updated_at timestamp with time zone NOT NULL
);
COMMENT ON TABLE ippool.account IS 'What the account of a network stands for; maintained by ippool';
CREATE TABLE ippool.allocation (
    vrf text NOT NULL COLLATE pg_catalog."C",
    ip inet NOT NULL,
    end_ip inet NOT NULL,
    network text NOT NULL COLLATE pg_catalog."C",
    vm_id text NOT NULL COLLATE pg_catalog."C",
    nic text NOT NULL COLLATE pg_catalog."C",
    key text COLLATE pg_catalog."C",
    id text NOT NULL COLLATE pg_catalog."C",
    has_own_id boolean NOT NULL,
    hostname text,
    mac text COLLATE pg_catalog."C",
    description text,
    tags text[],
    expires_at timestamp with time zone,
    ttl bigint,
    prefix_length integer,
    missing_since timestamp with time zone,
    host text,
    migrating_to text,
    allocated_at timestamp with time zone NOT NULL,
    updated_at timestamp with time zone NOT NULL,
    meta jsonb,
    CONSTRAINT addresses_have_no_mask CHECK (((ip <= end_ip) AND (family(ip) = family(end_ip)) AND (masklen(ip) =
CASE family(ip)
    WHEN 4 THEN 32
    ELSE 128
END) AND (masklen(end_ip) = masklen(ip))))
);
COMMENT ON TABLE ippool.allocation IS 'Allocated addresses and ranges with their owners; maintained by ippool';
COMMENT ON COLUMN ippool.allocation.meta IS 'Role, purpose, environment, and labels; NULL: none';
CREATE TABLE ippool.changed_aspect (
    aspect text NOT NULL COLLATE pg_catalog."C",
    at bigint NOT NULL
);
CREATE TABLE ippool.changed_span (
    network text NOT NULL COLLATE pg_catalog."C",
    ip inet NOT NULL,
    end_ip inet NOT NULL,
    at bigint NOT NULL
);
CREATE TABLE ippool.container (
    id text NOT NULL COLLATE pg_catalog."C",
    vrf text NOT NULL COLLATE pg_catalog."C",
    cidr cidr NOT NULL,
    name text,
    description text,
    tags text[],
    status text NOT NULL,
    meta jsonb,
    created_at timestamp with time zone NOT NULL,
    created_by text,
    updated_at timestamp with time zone NOT NULL
);
COMMENT ON TABLE ippool.container IS 'Blocks that networks are carved from; what lies in them follows from the addresses. Maintained by ippool';
COMMENT ON COLUMN ippool.container.meta IS 'As of a network';
CREATE TABLE ippool.document (
    name text NOT NULL COLLATE pg_catalog."C",
    revision bigint NOT NULL,
    until bigint,
    expires timestamp with time zone,
    value bytea NOT NULL,
    outcome text
);
ALTER TABLE ONLY ippool.document ALTER COLUMN value SET STORAGE EXTERNAL;
CREATE TABLE ippool.history (
    recorded timestamp with time zone DEFAULT now() NOT NULL,
    at timestamp with time zone,
    type text,
    actor text,
    vrf text,
    network text,
    ip inet,
    end_ip inet,
    vm_id text,
    nic text
)
PARTITION BY RANGE (recorded);
COMMENT ON TABLE ippool.history IS 'Who had which address, and what else changed; maintained by ippool';
CREATE TABLE ippool.history_2026_12 (
    recorded timestamp with time zone DEFAULT now() NOT NULL,
    at timestamp with time zone,
    type text,
    actor text,
    vrf text,
    network text,
    ip inet,
    end_ip inet,
    vm_id text,
    nic text
);
CREATE TABLE ippool.history_2027_01 (
    recorded timestamp with time zone DEFAULT now() NOT NULL,
    at timestamp with time zone,
    type text,
    actor text,
    vrf text,
    network text,
    ip inet,
    end_ip inet,
    vm_id text,
    nic text
);
CREATE TABLE ippool.horizon (
    revision bigint NOT NULL
);
CREATE TABLE ippool.network (
    id text NOT NULL COLLATE pg_catalog."C",
    vrf text NOT NULL COLLATE pg_catalog."C",
    cidr cidr NOT NULL,
    gateway inet,
    name text,
    description text,
    tags text[],
    strategy text NOT NULL,
    ranges text[],
    excluded text[],
    cooldown_seconds bigint,
    sticky_seconds bigint,
    cooldown_policy text,
    drain boolean,
    unique_mac boolean,
    created_at timestamp with time zone NOT NULL,
    updated_at timestamp with time zone NOT NULL,
    status text NOT NULL,
    max_addresses bigint,
    max_prefixes bigint,
    pools jsonb,
    meta jsonb,
    created_by text
);
COMMENT ON TABLE ippool.network IS 'Networks with their settings; maintained by ippool';
COMMENT ON COLUMN ippool.network.meta IS 'Metadata by name, such as role, site, vlan, account, and labels; NULL: none';
COMMENT ON COLUMN ippool.network.created_by IS 'Who has added it, if it was somebody with a name';
CREATE TABLE ippool.reservation (
    network text NOT NULL COLLATE pg_catalog."C",
    id text NOT NULL COLLATE pg_catalog."C",
    range text NOT NULL,
    reason text NOT NULL,
    vm_id text,
    nic text,
    expires_at timestamp with time zone,
    created_at timestamp with time zone NOT NULL
);
COMMENT ON TABLE ippool.reservation IS 'Reserved addresses; maintained by ippool';
CREATE TABLE ippool.schema_info (
    version integer NOT NULL,
    minimum integer NOT NULL,
    application text NOT NULL,
    checksum text NOT NULL,
    at timestamp with time zone DEFAULT now() NOT NULL
);
CREATE VIEW ippool.v_address AS
 SELECT a.ip,
    a.end_ip,
    n.name AS network_name,
    n.cidr,
    a.vrf,
    a.vm_id,
    a.nic,
    a.hostname,
    a.mac,
    a.description,
    a.tags,
    a.allocated_at,
    a.updated_at,
    a.expires_at,
    a.host,
    a.id,
    a.network,
    a.meta AS metadata,
    n.meta AS network_metadata
   FROM (ippool.allocation a
     JOIN ippool.network n ON ((n.id = a.network)));
COMMENT ON VIEW ippool.v_address IS 'Allocated addresses with their networks';
CREATE VIEW ippool.v_network_usage AS
 SELECT n.id AS network,
    n.name,
    n.vrf,
    n.cidr,
    ((2)::numeric ^ ((
        CASE family((n.cidr)::inet)
            WHEN 4 THEN 32
            ELSE 128
        END - masklen((n.cidr)::inet)))::numeric) AS size,
    u.allocations,
    u.addresses,
    n.meta AS metadata,
    n.created_by
   FROM ippool.network n,
    LATERAL ( SELECT count(*) AS allocations,
            COALESCE(sum(
                CASE
                    WHEN (a.prefix_length IS NULL) THEN (((a.end_ip - a.ip) + 1))::numeric
                    ELSE ((2)::numeric ^ ((
                    CASE family(a.ip)
                        WHEN 4 THEN 32
                        ELSE 128
                    END - a.prefix_length))::numeric)
                END), (0)::numeric) AS addresses
           FROM ippool.allocation a
          WHERE ((a.vrf = n.vrf) AND ((a.ip >= set_masklen((n.cidr)::inet,
                CASE family((n.cidr)::inet)
                    WHEN 4 THEN 32
                    ELSE 128
                END)) AND (a.ip <= set_masklen(broadcast((n.cidr)::inet),
                CASE family((n.cidr)::inet)
                    WHEN 4 THEN 32
                    ELSE 128
                END))))) u;
COMMENT ON VIEW ippool.v_network_usage IS 'How many addresses of each network are allocated';
ALTER TABLE ONLY ippool.history ATTACH PARTITION ippool.history_2026_12 FOR VALUES FROM ('2026-12-01 00:00:00+00') TO ('2027-01-01 00:00:00+00');
ALTER TABLE ONLY ippool.history ATTACH PARTITION ippool.history_2027_01 FOR VALUES FROM ('2027-01-01 00:00:00+00') TO ('2027-02-01 00:00:00+00');
INSERT INTO ippool.allocation VALUES ('default', '10.1.0.7', '10.1.0.7', 'default', 'vm1', '', NULL, '0a010007-my9ir4rn', false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-30 02:31:44.099+00', '2026-12-30 02:31:44.099+00', NULL);
INSERT INTO ippool.allocation VALUES ('default', 'fd00:1::7', 'fd00:1::7', 'net-c2ohc5i2', 'vm2', '', NULL, 'fd000001000000000000000000000007-my9ir4xp', false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-30 02:31:44.317+00', '2026-12-30 02:31:44.317+00', NULL);
INSERT INTO ippool.change VALUES (0, 'cf423bff-c385-4672-b15e-b6a9a6e4b7d4', 0, '2026-12-30 02:31:42.828975+00');
INSERT INTO ippool.change VALUES (1, '43cdb5fc-faef-492e-bebb-67802820ffd6', 1, '2026-12-30 02:31:43.369236+00');
INSERT INTO ippool.change VALUES (2, 'a3673fa4-6411-4b32-a93e-dff49ff04fa9', 2, '2026-12-30 02:31:43.452541+00');
INSERT INTO ippool.change VALUES (3, '688d7614-dba9-4984-86ac-2356d4da5a4b', 3, '2026-12-30 02:31:43.510205+00');
INSERT INTO ippool.change VALUES (4, '9c964391-7987-4b17-ba98-0f29d65cbf94', 4, '2026-12-30 02:31:43.610396+00');
INSERT INTO ippool.change VALUES (5, 'ce8d6211-a181-4a7b-b0d2-3c96a6d00cfa', 4, '2026-12-30 02:31:43.797574+00');
INSERT INTO ippool.change VALUES (6, 'eee5c905-03e5-4f14-9b2f-fbb46cef1ccb', 6, '2026-12-30 02:31:43.897139+00');
INSERT INTO ippool.change VALUES (7, '0843e789-7782-4935-8c15-5c0c1b51971a', 7, '2026-12-30 02:31:44.145937+00');
INSERT INTO ippool.change VALUES (8, '89aedb6e-a7bf-4085-8caf-0d3cfe252263', 8, '2026-12-30 02:31:44.268461+00');
INSERT INTO ippool.change VALUES (9, '127f11c4-d57b-4338-b5ff-1e2de39ff213', 9, '2026-12-30 02:31:44.33285+00');
INSERT INTO ippool.change VALUES (10, '25b177f4-4b85-4ad2-92c5-bb4e68715fd3', 10, '2026-12-30 02:31:44.468268+00');
INSERT INTO ippool.change VALUES (11, '89491c20-1168-4f91-bcac-ddc6fdd17d96', 10, '2026-12-30 02:31:44.539285+00');
INSERT INTO ippool.changed_aspect VALUES ('shape/default', 4096);
INSERT INTO ippool.changed_aspect VALUES ('cluster', 6144);
INSERT INTO ippool.changed_aspect VALUES ('networks/default', 8192);
INSERT INTO ippool.changed_aspect VALUES ('shape/net-c2ohc5i2', 10240);
INSERT INTO ippool.document VALUES ('log/segment/0000000001', 2, NULL, NULL, '\x37613061663835613466343638313637203130', NULL);
INSERT INTO ippool.document VALUES ('log/fence/a', 1, 3, NULL, '\x37613061663835613466343638313637', NULL);
INSERT INTO ippool.document VALUES ('log/fence/a', 3, NULL, NULL, '\x37613061663835613466343638313637', NULL);
INSERT INTO ippool.document VALUES ('log/record/0000000001/a/7a0af85a4f468167/1', 4, NULL, NULL, '\x5b5b323034382c5b5b226f776e222c226e6574776f726b222c2264656661756c74225d2c5b2273616d65222c226e6574776f726b732f64656661756c74225d2c5b2273616d65222c22636f6e7461696e65722f64656661756c74225d5d2c5b226e6574776f726b732f64656661756c74222c2273686170652f64656661756c74225d2c5b7b2274797065223a226e6574776f726b5f6164646564222c226e6574776f726b223a2264656661756c74222c2263696472223a2231302e312e302e302f3234222c2267617465776179223a2231302e312e302e31222c226578636c75646564223a5b5d2c227374726174656779223a22726f756e642d726f62696e222c22737469636b795f7365636f6e6473223a38363430302c22666c616773223a7b226e6574776f726b223a2231302e312e302e302f3234222c2267617465776179223a2231302e312e302e31227d2c226174223a313739383539373930333536342c226163746f72223a226970706f6f6c222c22726571756573745f6964223a227374617274227d5d5d5d', '1');
INSERT INTO ippool.document VALUES ('log/record/0000000001/a/7a0af85a4f468167/2', 6, NULL, NULL, '\x5b5b343039362c5b5b2273616d65222c22636c7573746572225d5d2c5b22636c7573746572225d2c5b7b2274797065223a226e6f64655f6a6f696e6564222c226e616d65223a2261222c226174223a313739383539373930333838332c226163746f72223a226970706f6f6c222c22726571756573745f6964223a22636c7573746572227d2c7b2274797065223a226d656d6265725f6164646564222c226e616d65223a223132372e302e302e313a3232383832222c226d656d626572223a2237373234383337363037353134383036303937222c2261646472657373223a223132372e302e302e313a3232383832222c226174223a313739383539373930333838332c226163746f72223a226970706f6f6c222c22726571756573745f6964223a22636c7573746572227d2c7b2274797065223a226c65616465725f6368616e676564222c226e616d65223a223132372e302e302e313a3232383832222c226174223a313739383539373930333838332c226163746f72223a226970706f6f6c222c22726571756573745f6964223a22636c7573746572227d5d5d5d', '1');
INSERT INTO ippool.document VALUES ('log/record/0000000001/a/7a0af85a4f468167/3', 7, NULL, NULL, '\x5b5b363134342c5b5b2273616d65222c2273686170652f64656661756c74225d2c5b2274616b65222c2264656661756c74222c3136373833373730335d2c5b226f776e222c226f776e65722f64656661756c74222c22766d31225d5d2c5b5d2c5b7b2274797065223a2269705f616c6c6f6361746564222c226e6574776f726b223a2264656661756c74222c226970223a2231302e312e302e37222c22766d5f6964223a22766d31222c226e6963223a22222c226174223a313739383539373930343039392c226163746f72223a22616e6f6e796d6f7573222c22726571756573745f6964223a2262643137646532306333343832396135222c22726571756573746564223a747275657d5d5d5d', '1');
INSERT INTO ippool.document VALUES ('log/record/0000000001/a/7a0af85a4f468167/4', 8, NULL, NULL, '\x5b5b373136382c5b5b226f776e222c226e6574776f726b222c226e65742d63326f6863356932225d2c5b2273616d65222c226e6574776f726b732f64656661756c74225d2c5b2273616d65222c22636f6e7461696e65722f6e65742d63326f6863356932225d5d2c5b226e6574776f726b732f64656661756c74222c2273686170652f6e65742d63326f6863356932225d2c5b7b2274797065223a226e6574776f726b5f6164646564222c226e6574776f726b223a226e65742d63326f6863356932222c2263696472223a22666430303a313a3a2f3634222c226578636c75646564223a5b5d2c227374726174656779223a22726f756e642d726f62696e222c226e616d65223a22736978222c226174223a313739383539373930343234372c226163746f72223a22616e6f6e796d6f7573222c22726571756573745f6964223a2265363161333161643364366130383738227d5d5d5d', '1');
INSERT INTO ippool.document VALUES ('log/record/0000000001/a/7a0af85a4f468167/5', 9, NULL, NULL, '\x5b5b383139322c5b5b2273616d65222c2273686170652f6e65742d63326f6863356932225d2c5b2274616b65222c226e65742d63326f6863356932222c22333336323934363833303132383131383738333538393237353233383434343731313238303731225d2c5b226f776e222c226f776e65722f6e65742d63326f6863356932222c22766d32225d5d2c5b5d2c5b7b2274797065223a2269705f616c6c6f6361746564222c226e6574776f726b223a226e65742d63326f6863356932222c226970223a22666430303a313a3a37222c22766d5f6964223a22766d32222c226e6963223a22222c226174223a313739383539373930343331372c226163746f72223a22616e6f6e796d6f7573222c22726571756573745f6964223a2238663035343435636166333637656564222c22726571756573746564223a747275657d5d5d5d', '1');
INSERT INTO ippool.document VALUES ('log/record/0000000001/a/7a0af85a4f468167/6', 10, NULL, NULL, '\x5b5b393231362c5b5b2273616d65222c2273686170652f6e65742d63326f6863356932225d5d2c5b2273686170652f6e65742d63326f6863356932225d2c5b7b2274797065223a226e6574776f726b5f75706461746564222c226e6574776f726b223a226e65742d63326f6863356932222c2263696472223a22666430303a313a3a2f3634222c2267617465776179223a6e756c6c2c226578636c75646564223a5b5d2c227374726174656779223a22726f756e642d726f62696e222c226e616d65223a22736978222c22647261696e223a747275652c226368616e676564223a5b22647261696e225d2c226174223a313739383539373930343431392c226163746f72223a22616e6f6e796d6f7573222c22726571756573745f6964223a2239633365393131306562316134333732227d5d5d5d', '1');
INSERT INTO ippool.document VALUES ('node/a', 5, 11, '2026-12-30 02:31:58.797866+00', '\x7b2275726c223a22687474703a2f2f3132372e302e302e313a3234393231222c2276657273696f6e223a22302e332e30222c22636c6f636b223a313739383539373930333738322c2270726f63657373223a2238613233386430312d633564312d343036632d626130622d3330343065653835623439632f7069643a5b343032363533313833365d2f32383237222c22666f726d6174223a31307d', NULL);
INSERT INTO ippool.history_2026_12 VALUES ('2026-12-30 02:31:43.588272+00', '2026-12-30 02:31:43.564+00', 'network_added', 'ippool', 'default', 'default', NULL, NULL, NULL, NULL);
INSERT INTO ippool.history_2026_12 VALUES ('2026-12-30 02:31:43.896447+00', '2026-12-30 02:31:43.883+00', 'node_joined', 'ippool', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO ippool.history_2026_12 VALUES ('2026-12-30 02:31:43.896447+00', '2026-12-30 02:31:43.883+00', 'member_added', 'ippool', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO ippool.history_2026_12 VALUES ('2026-12-30 02:31:43.896447+00', '2026-12-30 02:31:43.883+00', 'leader_changed', 'ippool', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO ippool.history_2026_12 VALUES ('2026-12-30 02:31:44.145303+00', '2026-12-30 02:31:44.099+00', 'ip_allocated', 'anonymous', 'default', 'default', '10.1.0.7', '10.1.0.7', 'vm1', '');
INSERT INTO ippool.history_2026_12 VALUES ('2026-12-30 02:31:44.267835+00', '2026-12-30 02:31:44.247+00', 'network_added', 'anonymous', 'default', 'net-c2ohc5i2', NULL, NULL, NULL, NULL);
INSERT INTO ippool.history_2026_12 VALUES ('2026-12-30 02:31:44.332264+00', '2026-12-30 02:31:44.317+00', 'ip_allocated', 'anonymous', 'default', 'net-c2ohc5i2', 'fd00:1::7', 'fd00:1::7', 'vm2', '');
INSERT INTO ippool.history_2026_12 VALUES ('2026-12-30 02:31:44.467511+00', '2026-12-30 02:31:44.419+00', 'network_updated', 'anonymous', 'default', 'net-c2ohc5i2', NULL, NULL, NULL, NULL);
INSERT INTO ippool.horizon VALUES (0);
INSERT INTO ippool.network VALUES ('default', 'default', '10.1.0.0/24', '10.1.0.1', NULL, NULL, NULL, 'round-robin', NULL, '{}', NULL, 86400, NULL, NULL, NULL, '2026-12-30 02:31:43.564+00', '2026-12-30 02:31:43.564+00', 'active', NULL, NULL, NULL, NULL, NULL);
INSERT INTO ippool.network VALUES ('net-c2ohc5i2', 'default', 'fd00:1::/64', NULL, 'six', NULL, NULL, 'round-robin', NULL, '{}', NULL, NULL, NULL, true, NULL, '2026-12-30 02:31:44.247+00', '2026-12-30 02:31:44.419+00', 'deprecated', NULL, NULL, NULL, NULL, NULL);
INSERT INTO ippool.schema_info VALUES (1, 1, '0.3.0', 'cb98397444f296ed', '2026-12-30 02:31:42.770297+00');
INSERT INTO ippool.schema_info VALUES (2, 1, '0.3.0', 'a0313c69666203e4', '2026-12-30 02:31:42.993287+00');
ALTER TABLE ONLY ippool.account
    ADD CONSTRAINT account_pkey PRIMARY KEY (key);
ALTER TABLE ONLY ippool.allocation
    ADD CONSTRAINT allocation_pkey PRIMARY KEY (vrf, ip);
ALTER TABLE ONLY ippool.change
    ADD CONSTRAINT change_pkey PRIMARY KEY (revision);
ALTER TABLE ONLY ippool.changed_aspect
    ADD CONSTRAINT changed_aspect_pkey PRIMARY KEY (aspect);
ALTER TABLE ONLY ippool.changed_span
    ADD CONSTRAINT changed_span_pkey PRIMARY KEY (network, ip, end_ip);
ALTER TABLE ONLY ippool.container
    ADD CONSTRAINT container_pkey PRIMARY KEY (id);
ALTER TABLE ONLY ippool.container
    ADD CONSTRAINT container_vrf_cidr_key UNIQUE (vrf, cidr);
ALTER TABLE ONLY ippool.document
    ADD CONSTRAINT document_pkey PRIMARY KEY (name, revision);
ALTER TABLE ONLY ippool.network
    ADD CONSTRAINT network_pkey PRIMARY KEY (id);
ALTER TABLE ONLY ippool.network
    ADD CONSTRAINT networks_of_a_vrf_do_not_overlap EXCLUDE USING gist (ippool.span_of_text(vrf, vrf, '[]'::text) WITH &&, ((cidr)::inet) inet_ops WITH &&);
ALTER TABLE ONLY ippool.allocation
    ADD CONSTRAINT ranges_do_not_overlap EXCLUDE USING gist (ippool.span_of_text(vrf, vrf, '[]'::text) WITH &&, ippool.span_of_inet(ip, end_ip, '[]'::text) WITH &&) WHERE ((ip <> end_ip));
ALTER TABLE ONLY ippool.reservation
    ADD CONSTRAINT reservation_pkey PRIMARY KEY (network, id);
ALTER TABLE ONLY ippool.schema_info
    ADD CONSTRAINT schema_info_pkey PRIMARY KEY (version);
CREATE UNIQUE INDEX allocation_key ON ippool.allocation USING btree (key, network) WHERE (vm_id = ''::text);
CREATE INDEX allocation_mac ON ippool.allocation USING btree (mac, network) WHERE (mac IS NOT NULL);
CREATE UNIQUE INDEX allocation_own_id ON ippool.allocation USING btree (id) WHERE has_own_id;
CREATE UNIQUE INDEX allocation_owner ON ippool.allocation USING btree (vm_id, nic, network) WHERE (vm_id <> ''::text);
CREATE INDEX changed_range ON ippool.changed_span USING btree (network) WHERE (ip <> end_ip);
CREATE UNIQUE INDEX document_current ON ippool.document USING btree (name) WHERE (until IS NULL);
CREATE INDEX document_expiring ON ippool.document USING btree (expires) WHERE ((until IS NULL) AND (expires IS NOT NULL));
CREATE INDEX document_log ON ippool.document USING btree (revision) WHERE ((name >= 'log/'::text) AND (name < 'log0'::text));
CREATE INDEX document_past ON ippool.document USING btree (until) WHERE (until IS NOT NULL);
CREATE INDEX history_ip ON ONLY ippool.history USING btree (ip, recorded);
CREATE INDEX history_2026_12_ip_recorded_idx ON ippool.history_2026_12 USING btree (ip, recorded);
CREATE INDEX history_vm ON ONLY ippool.history USING btree (vm_id, recorded) WHERE (vm_id IS NOT NULL);
CREATE INDEX history_2026_12_vm_id_recorded_idx ON ippool.history_2026_12 USING btree (vm_id, recorded) WHERE (vm_id IS NOT NULL);
CREATE INDEX history_2027_01_ip_recorded_idx ON ippool.history_2027_01 USING btree (ip, recorded);
CREATE INDEX history_2027_01_vm_id_recorded_idx ON ippool.history_2027_01 USING btree (vm_id, recorded) WHERE (vm_id IS NOT NULL);
ALTER INDEX ippool.history_ip ATTACH PARTITION ippool.history_2026_12_ip_recorded_idx;
ALTER INDEX ippool.history_vm ATTACH PARTITION ippool.history_2026_12_vm_id_recorded_idx;
ALTER INDEX ippool.history_ip ATTACH PARTITION ippool.history_2027_01_ip_recorded_idx;
ALTER INDEX ippool.history_vm ATTACH PARTITION ippool.history_2027_01_vm_id_recorded_idx;
CREATE TRIGGER default_status BEFORE INSERT OR UPDATE ON ippool.network FOR EACH ROW WHEN ((new.status IS NULL)) EXECUTE FUNCTION ippool.default_status();
CREATE TRIGGER guard BEFORE INSERT OR DELETE OR UPDATE OR TRUNCATE ON ippool.account FOR EACH STATEMENT WHEN ((current_setting('ippool.writes'::text, true) IS DISTINCT FROM 'on'::text)) EXECUTE FUNCTION ippool.refuse_write();
CREATE TRIGGER guard BEFORE INSERT OR DELETE OR UPDATE OR TRUNCATE ON ippool.allocation FOR EACH STATEMENT WHEN ((current_setting('ippool.writes'::text, true) IS DISTINCT FROM 'on'::text)) EXECUTE FUNCTION ippool.refuse_write();
CREATE TRIGGER guard BEFORE INSERT OR DELETE OR UPDATE OR TRUNCATE ON ippool.container FOR EACH STATEMENT WHEN ((current_setting('ippool.writes'::text, true) IS DISTINCT FROM 'on'::text)) EXECUTE FUNCTION ippool.refuse_write();
CREATE TRIGGER guard BEFORE INSERT OR DELETE OR UPDATE OR TRUNCATE ON ippool.history FOR EACH STATEMENT WHEN ((current_setting('ippool.writes'::text, true) IS DISTINCT FROM 'on'::text)) EXECUTE FUNCTION ippool.refuse_write();
CREATE TRIGGER guard BEFORE INSERT OR DELETE OR UPDATE OR TRUNCATE ON ippool.network FOR EACH STATEMENT WHEN ((current_setting('ippool.writes'::text, true) IS DISTINCT FROM 'on'::text)) EXECUTE FUNCTION ippool.refuse_write();
CREATE TRIGGER guard BEFORE INSERT OR DELETE OR UPDATE OR TRUNCATE ON ippool.reservation FOR EACH STATEMENT WHEN ((current_setting('ippool.writes'::text, true) IS DISTINCT FROM 'on'::text)) EXECUTE FUNCTION ippool.refuse_write();
