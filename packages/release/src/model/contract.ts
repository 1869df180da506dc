/** A document that says what clients may rely on. `path` is empty for the whole artifact. */
export interface PlannedContract {
  /** By which the documents of two builds are paired. */
  readonly id: string;
  /** Names the fleet's checker. */
  readonly kind: string;
  readonly artifact: string;
  readonly path: string;
}

/** A sealed file that the service's interpreter compiles ahead. The result stands for it in the service's words. */
export interface CompiledFile {
  readonly artifact: string;
  readonly path: string;
  /** The interpreter's words, with `{input}` and `{output}`. */
  readonly args: readonly string[];
  readonly timeoutMs: number;
}
