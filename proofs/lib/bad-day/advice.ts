/** An option with its value, a variable, or a placeholder. Any other word belongs to the sentence. */
const ARGUMENT = /--(?:from|to|ref|verify|allow-breaking) \S+|--[a-z-]+|[A-Z_]{2,}(?:=\S+)?/.source;
/** Commands that only show something are no advice to follow. */
const VERB = /up|down|rollback|restart|restore|env (?:un)?set|backup(?= \S+ --verify)/.source;
const COMMAND = `idunn (?:${VERB}) (?:app\\d*|SERVICE)(?: (?:${ARGUMENT}))*`;
const CHAIN = new RegExp(`${COMMAND}(?:,? (?:&& |and |then |run )*${COMMAND})*`);

/** A person follows this advice only if the app does not fit its data. */
export const IF_IT_FAILS = /If commit \w+ fails on it, .*/g;

/** The first thing that a text and each of its warnings tell the reader to type. `typed` led to the text. */
export function adviceIn(text: string, typed: readonly string[] = []): readonly (readonly string[])[] {
  // With only one release, Idunn can name no other commit.
  if (text.includes('has no earlier release.')) return [];
  const option = /\bAdd (--[a-z-]+)/.exec(text)?.[1];
  if (option !== undefined) return [[...typed, option]];
  const chains = new Set(text.split('warning: ').flatMap((part) => CHAIN.exec(part)?.[0] ?? []));
  const commands = [...chains]
    .flatMap((chain) => chain.match(new RegExp(COMMAND, 'g')) ?? [])
    // That flag is for a person who knows better than the rehearsal.
    .filter((command) => !command.includes('--deploy-anyway'));
  return commands.map((command) =>
    command
      .replace(/[.,;:)]+$/, '')
      .split(' ')
      .slice(1),
  );
}
