import { digestSchema as digest } from '@idunn/authority';
import type { ContractPort } from '@idunn/release';
import { z } from 'zod';
import { count, list, name, object, outcome, text } from './common-shapes.ts';
import type { CallRows } from './row.ts';

/** The host appends these paths to its own directories, so they must not lead out of them. */
const inside = text.refine((path) => !path.split('/').includes('..'), 'a path without ..');
const file = object({ path: inside, digest, bytes: count, executable: z.boolean(), link: text.exactOptional() });
const document = object({
  id: text,
  kind: text,
  artifact: name,
  path: inside,
  release: digest,
  digest,
  name: inside,
  files: list(z.tuple([inside, file])),
});

export const contracts: CallRows<ContractPort> = {
  check: {
    args: z.tuple([object({ target: name, old: document, next: document })]),
    answer: outcome(
      object({ verdict: z.enum(['compatible', 'breaking', 'unknown']), because: text, words: list(text) }),
    ),
    about: ({ target }) => ({ target }),
    long: 'own',
  },
};
