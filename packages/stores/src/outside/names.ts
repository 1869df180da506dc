// Where a copy of a project's data keeps the storage that Idunn does not own. Pure.

/** The directory in a copy's data. It has one entry for each place. The live data has it only during a restore. */
export const OUTSIDE = 'outside';

/** A place's entry in `OUTSIDE`. A place is named by its absolute path, or by its volume's name in Docker. */
export const entryOfPlace = (name: string): string => name.replaceAll('%', '%25').replaceAll('/', '%2F');

export const placeOfEntry = (entry: string): string => entry.replaceAll('%2F', '/').replaceAll('%25', '%');
