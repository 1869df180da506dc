/** The result of testing an outside system, for `doctor` and `setup`. */
export type DriverTrial =
  | {
      readonly kind: 'usable';
      readonly version: string;
      readonly proves: string;
      /** What an operator of this machine might expect, and does not get. */
      readonly limit?: string;
    }
  | { readonly kind: 'missing' | 'unusable'; readonly because: string; readonly remedy: string };
