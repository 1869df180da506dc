/** The first key: a command-line flag, for this one command. */
export const GUARD_FLAG = '--allow-guarded';
/** The second key: an environment variable that must be exactly `1`. */
export const GUARD_VARIABLE = 'IDUNN_ALLOW_GUARDED';

/**
 * The two keys as they were given. The environment is a parameter, so that no test has to change that of its process.
 */
export interface GuardKeys {
  readonly allowGuarded: boolean;
  readonly environment: Readonly<Record<string, string | undefined>>;
}

/** No key at all. */
export const NO_KEYS: GuardKeys = { allowGuarded: false, environment: {} };

/** The keys that are missing. A leftover `0`, `true` or `1 ` does not count. */
export function missingKeys({ allowGuarded, environment }: GuardKeys): readonly string[] {
  return [
    ...(allowGuarded ? [] : [GUARD_FLAG]),
    ...(environment[GUARD_VARIABLE] === '1' ? [] : [`${GUARD_VARIABLE}=1`]),
  ];
}
