// The calls that prepare a machine for a service which is new there. None of them grants anything.

import type { ServiceNeeds } from '@idunn/config';
import type { Outcome } from '@idunn/kernel';
import { type MissingGrants, missingGrants } from '@idunn/schemas/machine';
import { z } from 'zod';
import { done, list, name, object, text } from './common-shapes.ts';
import type { CallRows } from './row.ts';

export interface AgentSetup {
  /** A path in `dataDirectory` needs no grant. `command` is how the machine's owner runs the agent. */
  describe(): Promise<{ readonly isRoot: boolean; readonly dataDirectory: string; readonly command: string }>;
  missing(services: readonly ServiceNeeds[]): Promise<MissingGrants>;
  /** Creates a state root in a granted directory, with these directories in it. */
  createRoot(target: string, root: string, inside: readonly string[]): Promise<Outcome<'created'>>;
}

const texts = list(text);
const needs = object({
  target: name,
  features: texts,
  programs: texts,
  paths: texts,
  grants: texts,
  users: list(object({ name: text, group: text })),
});

export const setup: CallRows<AgentSetup> = {
  describe: {
    args: z.tuple([]),
    answer: object({ isRoot: z.boolean(), dataDirectory: text, command: text }),
    about: () => ({}),
  },
  missing: { args: z.tuple([list(needs)]), answer: missingGrants, about: () => ({}) },
  createRoot: {
    args: z.tuple([name, text, texts]),
    answer: done('created'),
    about: (target, root, inside) => ({ target, paths: [root, ...inside] }),
  },
};
