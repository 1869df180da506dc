import { type Outcome, ok, parseServer, refusal, refused } from '@idunn/kernel';
import type { Binding } from '../binding/schema.ts';
import { serverSource } from '../servers/source.ts';

/** What stands in for a commit, for a binding without a repository. */
export interface GeneratedSource {
  /** What users see in place of a branch, such as `redis:7`. */
  readonly name: string;
  readonly recipe: string;
  /** Texts by file name, without directories. One that begins with `#!` is executable. The plan holds them. */
  readonly files: Readonly<Record<string, string>>;
}

/** The source of a binding that needs nothing but the binding. Pure: the same binding gives the same build. */
export function generate(binding: Binding): Outcome<GeneratedSource> {
  // Each key of `generatedShape` that needs no look-up has its case here.
  const server = parseServer(binding.source.server);
  if (server !== null) return ok(serverSource(binding.target, server));
  return refused(refusal('recipe-missing', `Nothing generates the source of ${binding.target}.`));
}
