/** Step 1 of the schema: the state as tables that people can query. They contain only changes that also take effect on every node. */
export const TABLES_SQL = `
CREATE TYPE span_of_inet AS RANGE (subtype = inet);
CREATE TYPE span_of_text AS RANGE (subtype = text, collation = "C");

CREATE TABLE network (
  id text COLLATE "C" PRIMARY KEY,
  vrf text COLLATE "C" NOT NULL,
  cidr cidr NOT NULL,
  gateway inet,
  name text, description text, tags text[],
  strategy text NOT NULL,
  ranges text[], excluded text[],
  cooldown_seconds bigint, sticky_seconds bigint, cooldown_policy text, drain boolean, unique_mac boolean,
  created_at timestamptz NOT NULL, updated_at timestamptz NOT NULL,
  CONSTRAINT networks_of_a_vrf_do_not_overlap
    EXCLUDE USING gist (span_of_text(vrf, vrf, '[]') WITH &&, (cidr::inet) inet_ops WITH &&)
);

CREATE TABLE reservation (
  network text COLLATE "C" NOT NULL,
  id text COLLATE "C" NOT NULL,
  range text NOT NULL,
  reason text NOT NULL,
  vm_id text, nic text,
  expires_at timestamptz, created_at timestamptz NOT NULL,
  PRIMARY KEY (network, id)
);

CREATE TABLE allocation (
  vrf text COLLATE "C" NOT NULL,
  ip inet NOT NULL,
  end_ip inet NOT NULL,
  network text COLLATE "C" NOT NULL,
  vm_id text COLLATE "C" NOT NULL, nic text COLLATE "C" NOT NULL, key text COLLATE "C",
  id text COLLATE "C" NOT NULL,
  has_own_id boolean NOT NULL, -- otherwise derived from address and time
  hostname text, mac text COLLATE "C", description text, tags text[],
  expires_at timestamptz, ttl bigint, prefix_length int, missing_since timestamptz, host text, migrating_to text,
  allocated_at timestamptz NOT NULL, updated_at timestamptz NOT NULL,
  PRIMARY KEY (vrf, ip),
  CONSTRAINT addresses_have_no_mask CHECK (ip <= end_ip AND family(ip) = family(end_ip)
    AND masklen(ip) = CASE family(ip) WHEN 4 THEN 32 ELSE 128 END AND masklen(end_ip) = masklen(ip)),
  CONSTRAINT ranges_do_not_overlap
    EXCLUDE USING gist (span_of_text(vrf, vrf, '[]') WITH &&, span_of_inet(ip, end_ip, '[]') WITH &&) WHERE (ip <> end_ip)
);
CREATE UNIQUE INDEX allocation_owner ON allocation (vm_id, nic, network) WHERE vm_id <> '';
CREATE UNIQUE INDEX allocation_key ON allocation (key, network) WHERE vm_id = '';
CREATE UNIQUE INDEX allocation_own_id ON allocation (id) WHERE has_own_id;
CREATE INDEX allocation_mac ON allocation (mac, network) WHERE mac IS NOT NULL;

-- What the units of the open segment have changed, and at which position.
CREATE TABLE changed_aspect (aspect text COLLATE "C" PRIMARY KEY, at bigint NOT NULL);
CREATE TABLE changed_span (
  network text COLLATE "C", ip inet, end_ip inet, at bigint NOT NULL, PRIMARY KEY (network, ip, end_ip)
);
CREATE INDEX changed_range ON changed_span (network) WHERE ip <> end_ip;

COMMENT ON TABLE network IS 'Networks with their settings; maintained by ippool';
COMMENT ON TABLE allocation IS 'Allocated addresses and ranges with their owners; maintained by ippool';
COMMENT ON TABLE reservation IS 'Reserved addresses; maintained by ippool';

-- The views are an interface: later versions add columns at their end, and change nothing else.
CREATE VIEW v_address AS
  SELECT a.ip, a.end_ip, n.name AS network_name, n.cidr, a.vrf, a.vm_id, a.nic, a.hostname, a.mac, a.description, a.tags,
      a.allocated_at, a.updated_at, a.expires_at, a.host, a.id, a.network
    FROM allocation AS a JOIN network AS n ON n.id = a.network;
COMMENT ON VIEW v_address IS 'Allocated addresses with their networks';

CREATE VIEW v_network_usage AS
  SELECT n.id AS network, n.name, n.vrf, n.cidr, 2::numeric ^ (CASE family(n.cidr) WHEN 4 THEN 32 ELSE 128 END - masklen(n.cidr)) AS size,
      u.allocations, u.addresses
    FROM network AS n, LATERAL (
      SELECT count(*) AS allocations, coalesce(sum(CASE WHEN a.prefix_length IS NULL THEN a.end_ip - a.ip + 1
          ELSE 2::numeric ^ (CASE family(a.ip) WHEN 4 THEN 32 ELSE 128 END - a.prefix_length) END), 0) AS addresses
        FROM allocation AS a WHERE a.vrf = n.vrf AND a.ip BETWEEN set_masklen(n.cidr::inet, CASE family(n.cidr) WHEN 4 THEN 32 ELSE 128 END)
          AND set_masklen(broadcast(n.cidr), CASE family(n.cidr) WHEN 4 THEN 32 ELSE 128 END)
    ) AS u;
COMMENT ON VIEW v_network_usage IS 'How many addresses of each network are allocated';

-- A row that no record of the log has is a difference between the nodes.
CREATE FUNCTION refuse_write() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  RAISE EXCEPTION 'ippool maintains the table %: change it through the API or the command line', TG_TABLE_NAME
    USING ERRCODE = '42501';
END $$;
CREATE TRIGGER guard BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON network FOR EACH STATEMENT
  WHEN (current_setting('ippool.writes', true) IS DISTINCT FROM 'on') EXECUTE FUNCTION refuse_write();
CREATE TRIGGER guard BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON reservation FOR EACH STATEMENT
  WHEN (current_setting('ippool.writes', true) IS DISTINCT FROM 'on') EXECUTE FUNCTION refuse_write();
CREATE TRIGGER guard BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON allocation FOR EACH STATEMENT
  WHEN (current_setting('ippool.writes', true) IS DISTINCT FROM 'on') EXECUTE FUNCTION refuse_write();
CREATE TRIGGER guard BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON history FOR EACH STATEMENT
  WHEN (current_setting('ippool.writes', true) IS DISTINCT FROM 'on') EXECUTE FUNCTION refuse_write();
`;
