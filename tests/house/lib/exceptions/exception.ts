/** A file that may do what a ban forbids, and why: it is the adapter at the edge that does it for all others. */
export interface Exception {
  readonly path: string;
  readonly rule: string;
  readonly because: string;
}
