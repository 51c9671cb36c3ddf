/** Step 3 of the schema: networks that give each VM a subnet. Nodes that know only an earlier step keep serving. */
export const SUBNETS = `
-- Running nodes wait for this lock, and so cannot deadlock with the locks on the tables below.
SELECT begin_change(NULL, NULL);

ALTER TABLE network ADD subnet_length int, ADD CONSTRAINT subnets_fit_and_have_their_own_gateways CHECK (subnet_length IS NULL
  OR subnet_length BETWEEN greatest(24, masklen(cidr)) AND 31 AND family(cidr) = 4 AND gateway IS NULL);
COMMENT ON COLUMN network.subnet_length IS 'The prefix length of the subnet that each VM gets; NULL: VMs share the network';

CREATE OR REPLACE VIEW v_address AS
  SELECT a.ip, a.end_ip, n.name AS network_name, n.cidr, a.vrf, a.vm_id, a.nic, a.hostname, a.mac, a.description, a.tags,
      a.allocated_at, a.updated_at, a.expires_at, a.host, a.id, a.network, a.meta AS metadata, n.meta AS network_metadata,
      network(set_masklen(a.ip, n.subnet_length)) AS subnet
    FROM allocation AS a JOIN network AS n ON n.id = a.network;

-- An allocation takes all addresses of its subnet, so that addresses / size still says how full a network is.
CREATE OR REPLACE VIEW v_network_usage AS
  SELECT n.id AS network, n.name, n.vrf, n.cidr, 2::numeric ^ (CASE family(n.cidr) WHEN 4 THEN 32 ELSE 128 END - masklen(n.cidr)) AS size,
      u.allocations, u.addresses * (1 << (32 - coalesce(n.subnet_length, 32))) AS addresses, n.meta AS metadata, n.created_by,
      n.subnet_length
    FROM network AS n, LATERAL (
      SELECT count(*) AS allocations, coalesce(sum(CASE WHEN a.prefix_length IS NULL THEN a.end_ip - a.ip + 1
          ELSE 2::numeric ^ (CASE family(a.ip) WHEN 4 THEN 32 ELSE 128 END - a.prefix_length) END), 0) AS addresses
        FROM allocation AS a WHERE a.vrf = n.vrf AND a.ip BETWEEN set_masklen(n.cidr::inet, CASE family(n.cidr) WHEN 4 THEN 32 ELSE 128 END)
          AND set_masklen(broadcast(n.cidr), CASE family(n.cidr) WHEN 4 THEN 32 ELSE 128 END)
    ) AS u;
`;
