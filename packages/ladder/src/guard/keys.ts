/** The first key: a command-line flag, for this one command. */
export const GUARD_FLAG = '--allow-guarded';
/** The second key: an environment variable that must be exactly `1`. */
export const GUARD_VARIABLE = 'IDUNN_ALLOW_GUARDED';

/** The flag and the environment that together unlock a guarded slot. */
export interface GuardKeys {
  readonly allowGuarded: boolean;
  readonly environment: Readonly<Record<string, string | undefined>>;
}

export const NO_KEYS: GuardKeys = { allowGuarded: false, environment: {} };

/** The keys that are missing. A leftover `0`, `true` or `1 ` does not count. */
export function missingKeys({ allowGuarded, environment }: GuardKeys): readonly string[] {
  return [
    ...(allowGuarded ? [] : [GUARD_FLAG]),
    ...(environment[GUARD_VARIABLE] === '1' ? [] : [`${GUARD_VARIABLE}=1`]),
  ];
}
