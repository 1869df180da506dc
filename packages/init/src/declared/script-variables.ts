import type { Facts } from '../facts.ts';
import { readVariables } from '../guess/environment.ts';
import { entryOf } from './entry.ts';
import type { DeclaredDeployment, DeclaredVariable } from './model.ts';

/** A here document, or a line that edits or writes a file. */
const WRITES = /^.*\bcat\b.*<<-? ?(\w+)[^]*?^\s*\1$|\bsed .*-i.*|\b(?:echo|printf) .*[^\d]>>? ?(?!\/dev)["$/.\w].*/gm;

/** Variables that a framework reads itself. They are kept although the app's code never names them. */
const OF_A_FRAMEWORK = /^(?:SECRET_KEY_BASE$|RAILS_|SPRING_|NEXTAUTH_|DJANGO_SETTINGS_MODULE$)/;

/** Leaves out the variables that only an image's entry script reads, to write them into a file of settings. */
export function withoutScriptVariables(
  facts: Facts,
  command: string,
  all: readonly DeclaredVariable[],
): Pick<DeclaredDeployment, 'variables' | 'doubts'> {
  const { scripts } = entryOf(facts, command);
  const written = new Set(
    scripts.flatMap(
      ({ text }) =>
        text
          .match(WRITES)
          ?.join()
          .match(/(?<=\$\{?)\w+/g) ?? [],
    ),
  );
  for (const { name } of written.size > 0 ? readVariables(facts, false) : []) written.delete(name);
  const lost = all.filter(({ name }) => written.has(name) && !OF_A_FRAMEWORK.test(name));
  const names = lost.map(({ name }) => name).join(', ');
  const doubt = {
    what: `only ${scripts[0]?.path} reads ${names}; without a container it does not run, so the app keeps its defaults`,
    remedy: 'Use --builder dockerfile, or let the app read these variables itself.',
    ...(lost.some(({ isSecret }) => isSecret) && { isUnsafe: true as const }),
  };
  return { variables: all.filter((one) => !lost.includes(one)), doubts: lost.length === 0 ? [] : [doubt] };
}
