import protobuf from 'protobufjs';

/**
 * The part of etcd's gRPC interface that ippool uses, taken from etcd's rpc.proto. Most unused fields are left out, so that they are not
 * decoded for every event. Keys are declared as strings instead of bytes, and `oneof` members as plain fields, which is the same on the
 * wire: unlike proto3, edition 2023 sends a field that is set to zero. The schema is in a module instead of a .proto file, so that the
 * compiled service needs no extra files.
 */
const PROTO = `
edition = "2023";
package etcdserverpb;
// A key that another program has written may not be UTF-8.
option features.utf8_validation = NONE;

service KV {
  rpc Range(RangeRequest) returns (RangeResponse);
  rpc Txn(TxnRequest) returns (TxnResponse);
}
service Watch { rpc Watch(stream WatchRequest) returns (stream WatchResponse); }
service Lease {
  rpc LeaseGrant(LeaseGrantRequest) returns (LeaseGrantResponse);
  rpc LeaseRevoke(LeaseRevokeRequest) returns (LeaseRevokeResponse);
  rpc LeaseKeepAlive(stream LeaseKeepAliveRequest) returns (stream LeaseKeepAliveResponse);
}
service Cluster {
  rpc MemberAdd(MemberAddRequest) returns (MemberAddResponse);
  rpc MemberRemove(MemberRemoveRequest) returns (MembersResponse);
  rpc MemberList(MemberListRequest) returns (MembersResponse);
  rpc MemberPromote(MemberPromoteRequest) returns (MembersResponse);
}
service Maintenance { rpc Status(StatusRequest) returns (StatusResponse); }

enum EventType { PUT = 0; DELETE = 1; }
enum FilterType { NOPUT = 0; NODELETE = 1; }
enum CompareResult { EQUAL = 0; }
enum CompareTarget { VERSION = 0; CREATE = 1; VALUE = 3; }
message ResponseHeader { uint64 cluster_id = 1; uint64 member_id = 2; int64 revision = 3; uint64 raft_term = 4; }
message KeyValue { string key = 1; int64 mod_revision = 3; bytes value = 5; }
message Event { EventType type = 1; KeyValue kv = 2; }
message RangeRequest {
  string key = 1; string range_end = 2; int64 limit = 3; int64 revision = 4; bool serializable = 7;
}
message RangeResponse { ResponseHeader header = 1; repeated KeyValue kvs = 2; bool more = 3; }
message PutRequest { string key = 1; bytes value = 2; int64 lease = 3; }
message DeleteRangeRequest { string key = 1; string range_end = 2; }
message Compare {
  CompareResult result = 1; CompareTarget target = 2; string key = 3; string range_end = 64;
  int64 create_revision = 5; bytes value = 7;
}
message RequestOp {
  RangeRequest request_range = 1; PutRequest request_put = 2; DeleteRangeRequest request_delete_range = 3;
}
message ResponseOp { RangeResponse response_range = 1; }
message TxnRequest { repeated Compare compare = 1; repeated RequestOp success = 2; repeated RequestOp failure = 3; }
message TxnResponse { ResponseHeader header = 1; bool succeeded = 2; repeated ResponseOp responses = 3; }
message WatchRequest { WatchCreateRequest create_request = 1; }
message WatchCreateRequest {
  string key = 1; string range_end = 2; int64 start_revision = 3; repeated FilterType filters = 5; bool fragment = 8;
}
message WatchResponse {
  bool canceled = 4; int64 compact_revision = 5; string cancel_reason = 6; repeated Event events = 11;
}
message LeaseGrantRequest { int64 TTL = 1; int64 ID = 2; }
message LeaseGrantResponse { ResponseHeader header = 1; int64 ID = 2; int64 TTL = 3; string error = 4; }
message LeaseRevokeRequest { int64 ID = 1; }
message LeaseRevokeResponse { ResponseHeader header = 1; }
message LeaseKeepAliveRequest { int64 ID = 1; }
message LeaseKeepAliveResponse { ResponseHeader header = 1; int64 ID = 2; int64 TTL = 3; }
message Member {
  uint64 ID = 1; string name = 2; repeated string peerURLs = 3; repeated string clientURLs = 4; bool isLearner = 5;
}
message MemberAddRequest { repeated string peerURLs = 1; bool isLearner = 2; }
message MemberAddResponse { ResponseHeader header = 1; Member member = 2; repeated Member members = 3; }
message MemberRemoveRequest { uint64 ID = 1; }
message MemberPromoteRequest { uint64 ID = 1; }
message MemberListRequest { bool linearizable = 1; }
message MembersResponse { ResponseHeader header = 1; repeated Member members = 2; }
message StatusRequest {}
message StatusResponse {
  ResponseHeader header = 1; string version = 2; int64 dbSize = 3; uint64 leader = 4; uint64 raftIndex = 5;
  uint64 raftTerm = 6; uint64 raftAppliedIndex = 7; repeated string errors = 8; int64 dbSizeInUse = 9;
  bool isLearner = 10;
}
`;

const ROOT = protobuf.parse(PROTO, { keepCase: true }).root.resolveAll();
const AS_OBJECT = { longs: String, enums: String, defaults: true, arrays: true } as const;

/** What gRPC needs to call a method. */
interface EtcdMethod {
  readonly path: string;
  readonly requestSerialize: (request: object) => Buffer;
  readonly responseDeserialize: (bytes: Buffer) => object;
}

/** Looks up a method of one of etcd's services. In its responses, 64-bit numbers are text. */
export function methodOf(service: string, method: string): EtcdMethod {
  const found = ROOT.lookupService(`etcdserverpb.${service}`).methods[method];
  const { resolvedRequestType: request, resolvedResponseType: response } = found ?? {};
  if (!request || !response) throw new Error(`etcd has no method ${service}.${method}`);

  return {
    path: `/etcdserverpb.${service}/${method}`,
    // On Node.js, the result is a Buffer.
    requestSerialize: (value) => request.encode(request.fromObject(value)).finish() as Buffer,
    responseDeserialize: (bytes) => response.toObject(response.decode(bytes), AS_OBJECT),
  };
}
