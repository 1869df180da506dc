export interface KubeRequest {
  readonly method: 'GET' | 'PATCH' | 'DELETE';
  /** As the API documents it, such as `/apis/apps/v1/namespaces/qa/deployments/web`. */
  readonly path: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly body?: { readonly type: PatchType | 'application/json'; readonly value: unknown };
}

export type PatchType = 'application/apply-patch+yaml' | 'application/merge-patch+json';

/** An answer of any status; the body is parsed JSON. */
export interface KubeAnswer {
  readonly status: number;
  readonly body: unknown;
}

export interface KubeWatch {
  /** Resolves with the reason when the server or the network ends the watch. Never rejects. */
  readonly ended: Promise<string>;
  stop(): void;
}

/**
 * The transport to one cluster. Code above it deals with Kubernetes semantics, not with connections and credentials.
 */
export interface KubeApi {
  /** The cluster's address for display, without credentials. */
  readonly server: string;
  /** Rejects only if no response arrived. It is then unknown what the server did (F8). */
  request(request: KubeRequest): Promise<KubeAnswer>;
  /** Calls `heard` for each event; `type` is `ADDED`, `MODIFIED`, `DELETED`, `BOOKMARK` or `ERROR`. */
  watch(
    path: string,
    query: Readonly<Record<string, string>>,
    heard: (type: string, object: unknown) => void,
  ): Promise<KubeWatch>;
}
