/** The paths of the service's artifact that its processes can write. Every other path stays as it was sealed. */
export interface WritablePaths {
  readonly artifact: string;
  /** Directories that begin with what the release holds there, and end with the activation. */
  readonly scratch: readonly string[];
  /** Where stores appear; `store` is the id of one of the state's stores. */
  readonly mounts: readonly { readonly path: string; readonly store: string }[];
}
