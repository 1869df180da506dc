import { companionLaunch } from '../model/companion.ts';
import { hasOwnUser } from '../model/own-user.ts';
import type { LaunchContract, LaunchPart, LaunchProgram, LaunchValue, StateContract } from '../model/plan.ts';

/**
 * Describes how a program could reach its live state when it is given only the path of a copy. Returns `null` if
 * placeholders supply the path of every store and nothing else that it is given names the state. This does not detect a
 * program that takes the path but opens another one that is hard-coded in its files.
 */
export function wayToState(launch: LaunchContract, state: StateContract): string | null {
  const ways = (launch.companions ?? []).flatMap((companion) => {
    const way = companion.rehearsed ? wayFromLaunch(companionLaunch(launch, companion), state) : null;
    return way === null ? [] : [`for its process ${companion.name}, ${way}`];
  });
  return wayFromLaunch(launch, state) ?? ways[0] ?? null;
}

function wayFromLaunch(launch: LaunchContract, { root, stores }: StateContract): string | null {
  const { program, becomes, args, environment } = launch;
  // A copy's ownership cannot be adapted to the program's own user. Only a sandbox can mount the copy at the state's
  // path.
  if (hasOwnUser(launch)) return 'it has a user of its own';
  const words = [
    ...[program, becomes]
      .flatMap(interpreterArgs)
      .map((value) => ({ name: 'an argument of its interpreter', parts: partsOf(value) })),
    ...args.map((value, index) => ({ name: `argument ${index + 1}`, parts: partsOf(value) })),
    ...Object.entries(environment).map(([name, value]) => ({ name, parts: partsOf(value) })),
  ];

  const naming = words.find(({ parts }) => parts.some((part) => 'literal' in part && namesPath(part.literal, root)));
  if (naming !== undefined) return `${naming.name} has the path ${root} written into it`;
  const slots = words.flatMap(({ parts }) => parts.flatMap((part) => ('slot' in part ? [part.slot] : [])));
  const unnamed = stores.find(({ id }) => !slots.includes('state-root') && !slots.includes(`state-path:${id}`));
  return unnamed === undefined ? null : `no slot tells it where the store "${unnamed.id}" is`;
}

const interpreterArgs = (program: LaunchProgram | undefined): readonly LaunchValue[] =>
  program?.kind === 'interpreter' ? (program.args ?? []) : [];

const partsOf = (value: LaunchValue): readonly LaunchPart[] => ('parts' in value ? value.parts : [value]);

/** Whether a text contains a path or one under it, even in a URL: `sqlite:////srv/app/db`, `file:%2Fsrv%2Fapp`. */
export function namesPath(text: string, path: string): boolean {
  const plain = text.replaceAll(/%2f/gi, '/').replaceAll(/\/{2,}/g, '/');
  const nameCharacter = /[\w.-]/;
  for (let at = plain.indexOf(path); at !== -1; at = plain.indexOf(path, at + 1)) {
    const [before = '', after = ''] = [plain[at - 1], plain[at + path.length]];
    if (!nameCharacter.test(before) && !nameCharacter.test(after)) return true;
  }
  return false;
}
