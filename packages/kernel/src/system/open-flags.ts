/** Linux's flag for a descriptor that only names a file. Node's `constants` lack it. */
export const O_PATH = 0o10_000_000;
