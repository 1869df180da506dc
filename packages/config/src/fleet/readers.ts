/** The default accounts that read repositories for a root daemon. The first one that exists is used. */
const DEFAULT_READERS = ['idunn-reader', 'nobody'] as const;

/**
 * The candidate reader accounts of a root daemon. The first one that exists on this machine is used. `named` is the
 * value in fleet.toml.
 */
export const readersOf = (named: string | null): readonly string[] => (named === null ? DEFAULT_READERS : [named]);
