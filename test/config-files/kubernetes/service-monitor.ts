import type { ConfigMapKeySelector, SecretKeySelector } from 'kubernetes-types/core/v1.js';
import type { LabelSelector, ObjectMeta } from 'kubernetes-types/meta/v1.js';

/** What we use of the objects of the Prometheus operator: https://prometheus-operator.dev/docs/api-reference/api/ */
export interface ServiceMonitor {
  readonly apiVersion: 'monitoring.coreos.com/v1';
  readonly kind: 'ServiceMonitor';
  readonly metadata: ObjectMeta;
  readonly spec: {
    readonly selector: LabelSelector;
    readonly endpoints: readonly {
      readonly port: string;
      readonly scheme?: 'http' | 'https';
      readonly authorization?: { readonly credentials: SecretKeySelector };
      readonly tlsConfig?: {
        readonly serverName?: string;
        readonly ca: { readonly secret?: SecretKeySelector; readonly configMap?: ConfigMapKeySelector };
      };
    }[];
  };
}
