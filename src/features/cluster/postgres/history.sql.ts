import type { DomainEvent } from '../../../core/store/reducers.ts';
import { pastText } from './judgement.ts';
import { literal } from './literal.ts';

/**
 * The `history` table, partitioned by month, in which people can query past changes. Nodes read their history from the documents instead.
 */
export const HISTORY = `
CREATE TABLE history (
  recorded timestamptz NOT NULL DEFAULT now(), -- by the clock of the server; "at" is that of the nodes
  at timestamptz, type text, actor text, vrf text, network text, ip inet, end_ip inet, vm_id text, nic text
) PARTITION BY RANGE (recorded);
CREATE INDEX history_ip ON history (ip, recorded);
CREATE INDEX history_vm ON history (vm_id, recorded) WHERE vm_id IS NOT NULL;
COMMENT ON TABLE history IS 'Who had which address, and what else changed; maintained by ippool';

-- Attaches a complete table, because a partition that is created in place waits for everybody who reads the history.
CREATE FUNCTION add_month(moment timestamptz) RETURNS void LANGUAGE plpgsql AS $$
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

CREATE FUNCTION drop_months(retention interval) RETURNS void LANGUAGE plpgsql AS $$
DECLARE part text;
BEGIN
  PERFORM set_config('lock_timeout', '100ms', true);
  FOR part IN SELECT relname FROM pg_inherits JOIN pg_class ON oid = inhrelid WHERE inhparent = 'history'::regclass
      AND relname::text COLLATE "C" < to_char((now() - retention) AT TIME ZONE 'UTC', '"history_"YYYY_MM') LOOP
    EXECUTE format('DROP TABLE %I', part);
  END LOOP;
EXCEPTION WHEN lock_not_available THEN NULL; -- somebody reads it: later
END $$;
`;

/**
 * Returns statements that call `change_documents` and, if its conditions hold, apply its `past` to the table. The last one returns the
 * call's result. They need the role that owns the tables, but unlike a new function, they need no step of the schema.
 *
 * @param place the quoted name of the schema
 */
export function withPastRows(place: string, call: string, past: readonly DomainEvent[]): string {
  const rows = `jsonb_populate_recordset(NULL::history, ${literal(pastText(past))})`;
  const recorded = 'least(at, now())';
  const change =
    past.length === 0
      ? 'DELETE FROM history USING done WHERE is_done'
      : `INSERT INTO history SELECT ${recorded}, at, type, actor, vrf, network, ip, end_ip, vm_id, nic FROM done, ${rows} WHERE is_done`;

  return `SELECT set_config('search_path', ${literal(`${place}, pg_temp`)}, true), set_config('ippool.writes', 'on', true);
    SELECT add_month(min(${recorded})) FROM ${rows} GROUP BY date_trunc('month', ${recorded} AT TIME ZONE 'UTC');
    WITH done AS (SELECT * FROM ${call}), changed AS (${change}) SELECT * FROM done`;
}
