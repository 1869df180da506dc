/** The result of testing an outside system, for `doctor` and `setup`. */
export type DriverTrial =
  | {
      readonly kind: 'usable';
      readonly version: string;
      readonly proves: string;
      /** A limitation of the driver on this machine that may surprise an operator. */
      readonly limit?: string;
    }
  | { readonly kind: 'missing' | 'unusable'; readonly because: string; readonly remedy: string };
