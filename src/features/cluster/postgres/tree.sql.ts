/** Step 2 of the schema: containers, accounts, metadata, and the status of networks. Nodes that know only step 1 keep serving. */
export const TREE_SQL = `
-- Running nodes wait for this lock, and so cannot deadlock with the locks on the tables below.
SELECT begin_change(NULL, NULL);

ALTER TABLE network ADD status text, ADD max_addresses bigint, ADD max_prefixes bigint, ADD pools jsonb, ADD meta jsonb,
  ADD created_by text;
ALTER TABLE allocation ADD meta jsonb;

-- Earlier releases know only whether a network drains.
CREATE FUNCTION default_status() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  NEW.status := CASE WHEN NEW.drain THEN 'deprecated' ELSE 'active' END;
  RETURN NEW;
END $$;
CREATE TRIGGER default_status BEFORE INSERT OR UPDATE ON network FOR EACH ROW
  WHEN (NEW.status IS NULL) EXECUTE FUNCTION default_status();
UPDATE network SET status = DEFAULT;
ALTER TABLE network ALTER status SET NOT NULL;

CREATE TABLE container (
  id text COLLATE "C" PRIMARY KEY,
  vrf text COLLATE "C" NOT NULL,
  cidr cidr NOT NULL,
  name text, description text, tags text[], status text NOT NULL, meta jsonb,
  created_at timestamptz NOT NULL, created_by text, updated_at timestamptz NOT NULL,
  UNIQUE (vrf, cidr)
);

CREATE TABLE account (
  key text COLLATE "C" PRIMARY KEY,
  name text, provider text, external_id text, description text,
  platform text, tier text, environment text, regions text[],
  created_at timestamptz NOT NULL, updated_at timestamptz NOT NULL
);

COMMENT ON COLUMN network.meta IS 'Metadata by name, such as role, site, vlan, account, and labels; NULL: none';
COMMENT ON COLUMN network.created_by IS 'Who has added it, if it was somebody with a name';
COMMENT ON COLUMN allocation.meta IS 'Role, purpose, environment, and labels; NULL: none';
COMMENT ON TABLE container IS 'Blocks that networks are carved from; what lies in them follows from the addresses. Maintained by ippool';
COMMENT ON COLUMN container.meta IS 'As of a network';
COMMENT ON TABLE account IS 'What the account of a network stands for; maintained by ippool';

CREATE OR REPLACE VIEW v_address AS
  SELECT a.ip, a.end_ip, n.name AS network_name, n.cidr, a.vrf, a.vm_id, a.nic, a.hostname, a.mac, a.description, a.tags,
      a.allocated_at, a.updated_at, a.expires_at, a.host, a.id, a.network, a.meta AS metadata, n.meta AS network_metadata
    FROM allocation AS a JOIN network AS n ON n.id = a.network;

CREATE OR REPLACE VIEW v_network_usage AS
  SELECT n.id AS network, n.name, n.vrf, n.cidr, 2::numeric ^ (CASE family(n.cidr) WHEN 4 THEN 32 ELSE 128 END - masklen(n.cidr)) AS size,
      u.allocations, u.addresses, n.meta AS metadata, n.created_by
    FROM network AS n, LATERAL (
      SELECT count(*) AS allocations, coalesce(sum(CASE WHEN a.prefix_length IS NULL THEN a.end_ip - a.ip + 1
          ELSE 2::numeric ^ (CASE family(a.ip) WHEN 4 THEN 32 ELSE 128 END - a.prefix_length) END), 0) AS addresses
        FROM allocation AS a WHERE a.vrf = n.vrf AND a.ip BETWEEN set_masklen(n.cidr::inet, CASE family(n.cidr) WHEN 4 THEN 32 ELSE 128 END)
          AND set_masklen(broadcast(n.cidr), CASE family(n.cidr) WHEN 4 THEN 32 ELSE 128 END)
    ) AS u;

CREATE TRIGGER guard BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON container FOR EACH STATEMENT
  WHEN (current_setting('ippool.writes', true) IS DISTINCT FROM 'on') EXECUTE FUNCTION refuse_write();
CREATE TRIGGER guard BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON account FOR EACH STATEMENT
  WHEN (current_setting('ippool.writes', true) IS DISTINCT FROM 'on') EXECUTE FUNCTION refuse_write();
`;
