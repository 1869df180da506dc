/** A size for a sentence, rounded up. */
export const megabytes = (bytes: number): string => `${Math.ceil(bytes / 1e6)} MB`;
