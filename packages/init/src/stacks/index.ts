import type { Facts } from '../facts.ts';
import type { Language } from '../model.ts';
import { bundler } from './bundler.ts';
import { cargo } from './cargo.ts';
import { go } from './go.ts';
import { gradle } from './java/gradle.ts';
import { maven } from './java/maven.ts';
import { node } from './node.ts';
import { pip } from './python/pip.ts';
import { poetry } from './python/poetry.ts';
import { uv } from './python/uv.ts';
import type { Stack } from './stack.ts';

/**
 * The stacks, in the order in which `init` asks them for a start command. Each language's most general stack comes
 * last.
 */
export const STACKS: readonly Stack[] = [node, uv, poetry, pip, bundler, go, cargo, gradle, maven];

/** The stack that builds the repository's code in a language. */
export function stackOf(facts: Facts, language: Language | null): Stack | null {
  const all = STACKS.filter((one) => one.language === language);
  return all.find((one) => one.isUsed(facts)) ?? all.at(-1) ?? null;
}

/** One stack for each language. */
export const stacksOf = (facts: Facts): readonly Stack[] =>
  STACKS.filter((one) => one === stackOf(facts, one.language));
