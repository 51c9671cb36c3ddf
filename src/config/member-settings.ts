import type { ClusterFile } from './cluster-file.ts';

/** How a node runs its own etcd member. */
export interface MemberSettings {
  readonly file: ClusterFile;
  /** Path or name of the etcd executable. */
  readonly binary: string;
  /** The paths of the PEM files, which etcd reads itself; undefined without TLS. */
  readonly tls: TlsFiles | undefined;
  /** The folder of the CA with which ippool signs the files of `tls`. It is absent if the operator provides them. */
  readonly authorityDir?: string;
  /** Whether the cluster file has `tls_auto`, and lies among the files of `ippool setup server`. */
  readonly isBesideSetup?: true;
  /** Whether the member leaves its cluster and continues with its data as the only member (`--force-new-cluster`). */
  readonly isAlone?: true;
}

export interface TlsFiles {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}
