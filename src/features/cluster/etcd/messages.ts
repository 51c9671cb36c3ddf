// The types of the messages exchanged with etcd; see proto.ts. 64-bit integers are strings, because IDs and terms exceed 2^53.

export interface EtcdHeader {
  readonly cluster_id: string;
  readonly member_id: string;
  readonly revision: string;
}

export interface KeyValue {
  readonly key: string;
  readonly mod_revision: string;
  readonly value: Buffer;
}

export interface RangeRequest {
  readonly key: string;
  /** The exclusive end of the key range. If absent, the request covers only `key`. */
  readonly range_end?: string;
  readonly limit?: number;
  readonly revision?: number;
  /** If true, one server answers from its local data without a quorum, so the result may be stale. */
  readonly serializable?: boolean;
}
export interface RangeResponse {
  readonly header: EtcdHeader;
  readonly kvs: readonly KeyValue[];
  readonly more: boolean;
}

export interface PutRequest {
  readonly key: string;
  readonly value: Buffer;
  readonly lease?: string;
}
export interface Written {
  readonly header: EtcdHeader;
}

export type Compare =
  | {
      readonly target: 'CREATE';
      readonly result: 'EQUAL';
      readonly key: string;
      /** If set, the comparison applies to every existing key in the range, and succeeds if there are none. */
      readonly range_end?: string;
      readonly create_revision: number;
    }
  | { readonly target: 'VALUE'; readonly result: 'EQUAL'; readonly key: string; readonly value: Buffer };

export type RequestOp =
  | { readonly request_range: RangeRequest }
  | { readonly request_put: PutRequest }
  | { readonly request_delete_range: Pick<RangeRequest, 'key' | 'range_end'> };

export interface TxnRequest {
  readonly compare: readonly Compare[];
  readonly success: readonly RequestOp[];
  readonly failure: readonly RequestOp[];
}
export interface TxnResponse {
  readonly header: EtcdHeader;
  readonly succeeded: boolean;
  /** One response per operation. Only those of range requests have content. */
  readonly responses: readonly { readonly response_range?: RangeResponse }[];
}

export interface WatchRequest {
  readonly create_request: {
    readonly key: string;
    readonly range_end?: string;
    readonly start_revision: number;
    readonly fragment?: boolean;
    readonly filters?: readonly ('NOPUT' | 'NODELETE')[];
  };
}
export interface WatchResponse {
  readonly canceled: boolean;
  /** Any value other than "0" means that the revisions the watch needs were compacted, up to this revision. */
  readonly compact_revision: string;
  readonly cancel_reason: string;
  readonly events: readonly { readonly kv: KeyValue }[];
}

export interface EtcdLease {
  readonly ID: string;
  /** The lease's time to live in seconds, or "0" if it has expired. */
  readonly TTL: string;
}
