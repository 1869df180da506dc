/** The prefix of Idunn's own files in a state root. No store may use it. */
export const OWN_FILES = '.idunn-';
/** Exists while a restore replaces the stores, which are not whole during that time. */
export const RESTORING = `${OWN_FILES}restoring`;
/** Holds the id of the last completed restore. */
export const RESTORED = `${OWN_FILES}restored`;
