/** What trying an outside system shows, for `doctor` and `setup`. */
export type DriverTrial =
  | { readonly kind: 'usable'; readonly version: string; readonly proves: string }
  | { readonly kind: 'missing' | 'unusable'; readonly because: string; readonly remedy: string };
