/**
 * The SQL functions that test and apply the units of a record, by the rule of {@link ../log/rule.ts}. {@link ./judgement.ts} encodes
 * their input. The functions hold no data, so the newest step of the schema replaces them all.
 */
export const RULE = `
-- Returns an object with a key "NETWORK ADDRESS" for each 'hold' claim.
CREATE OR REPLACE FUNCTION held_by(claims jsonb) RETURNS jsonb LANGUAGE plpgsql AS $$
BEGIN
  RETURN (SELECT coalesce(jsonb_object_agg((claim->>1) || ' ' || host((claim->>2)::inet), true), '{}')
    FROM jsonb_array_elements(claims) AS claim WHERE claim->>0 = 'hold');
END $$;

-- The last parameter had another name in steps 1 and 2, and PostgreSQL cannot rename a parameter.
DROP FUNCTION IF EXISTS holds(jsonb, bigint, jsonb);
-- Only a 'clear' claim needs held, which is the result of held_by() for the claims of its unit.
CREATE FUNCTION holds(claim jsonb, decided bigint, held jsonb) RETURNS boolean LANGUAGE plpgsql AS $$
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
      ) AS found WHERE NOT held ? (net || ' ' || host(ip)));
  END CASE;
END $$;

CREATE OR REPLACE FUNCTION apply(event jsonb) RETURNS void LANGUAGE plpgsql AS $$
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

-- Before the first segment, the state is what a migration puts; of one that was interrupted, it begins anew.
CREATE OR REPLACE FUNCTION clear_state() RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  IF EXISTS (SELECT FROM network) OR EXISTS (SELECT FROM container) OR EXISTS (SELECT FROM account) THEN
    TRUNCATE network, container, reservation, allocation, account;
  END IF;
END $$;

CREATE OR REPLACE FUNCTION add_state(events jsonb) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO network SELECT * FROM jsonb_populate_recordset(NULL::network, events->'network_added');
  INSERT INTO container SELECT * FROM jsonb_populate_recordset(NULL::container, events->'container_added');
  INSERT INTO reservation SELECT * FROM jsonb_populate_recordset(NULL::reservation, events->'reservation_added');
  INSERT INTO allocation SELECT * FROM jsonb_populate_recordset(NULL::allocation, events->'ip_allocated');
  INSERT INTO account SELECT * FROM jsonb_populate_recordset(NULL::account, events->'account_set');
END $$;

-- The same as judge() in one statement, for units that each allocate one address and have neither address nor owner in common:
-- the outcome of one does not depend on another. Their claims are [same, take, own vm].
CREATE OR REPLACE FUNCTION judge_apart(units jsonb, since bigint, OUT outcome text) LANGUAGE plpgsql AS $$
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

-- Returns a character for each unit: 1 if it took effect, otherwise 0. Positions are those of units.
-- The operator -> copies its result, so the loops index variables instead of paths such as unit->3->i.
CREATE OR REPLACE FUNCTION judge(units jsonb, since bigint, record bigint) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  outcome text := '';
  unit jsonb; claims jsonb; held jsonb; events jsonb; part jsonb; decided bigint; is_admitted boolean;
BEGIN
  FOR place IN 0 .. jsonb_array_length(units) - 1 LOOP
    unit := units->place;
    decided := unit->0;
    claims := unit->1;
    held := NULL;
    is_admitted := decided >= since;
    FOR i IN 0 .. jsonb_array_length(claims) - 1 LOOP
      EXIT WHEN NOT is_admitted;
      part := claims->i;
      IF held IS NULL AND part->>0 = 'clear' THEN held := held_by(claims); END IF;
      is_admitted := holds(part, decided, held);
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
    events := unit->3;
    FOR i IN 0 .. jsonb_array_length(events) - 1 LOOP
      PERFORM apply(events->i);
    END LOOP;
  END LOOP;
  RETURN outcome;
END $$;
`;
