import { z } from 'zod';
import { absolutePath, durationMs, HOUR_MS, id, positive, sandboxPlaceOf, word } from '../document/fields.ts';

const names = (argv: readonly string[], slot: string): boolean => argv.some((one) => one.includes(`{${slot}}`));

const mount = absolutePath.refine(
  (path) => sandboxPlaceOf(path) === undefined,
  "/, /dev, /idunn, /proc and /tmp are the sandbox's own; install the checker's files elsewhere",
);

const checker = z.strictObject({
  argv: z
    .array(word)
    .min(1)
    .max(256)
    .refine(([program = '']) => program.startsWith('/'), 'the first word is the absolute path of a program')
    .refine(
      (argv) => names(argv, 'both') || (names(argv, 'old') && names(argv, 'new')),
      'the words hold {old} and {new}, or {both}',
    ),
  /** The exit code that means breaking. 0 means compatible, and any other code means unknown. */
  breaking: positive(255).default(1),
  timeout_ms: durationMs(HOUR_MS).default(60_000),
  memory_bytes: positive(Number.MAX_SAFE_INTEGER).optional(),
  /** Host paths that the checker needs in addition to /usr. They are mounted read-only at the same paths. */
  mounts: z.array(mount).max(64).default([]),
});

/** The checkers, by kind of contract. */
export const checkersTable = z.record(id, checker);
export type Checkers = Readonly<z.infer<typeof checkersTable>>;
