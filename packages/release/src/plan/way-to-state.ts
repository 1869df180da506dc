import { companionLaunch } from '../model/companion.ts';
import { hasOwnUser } from '../model/own-user.ts';
import type { LaunchContract, LaunchPart, LaunchProgram, LaunchValue, StateContract } from '../model/plan.ts';

/**
 * How a program would come upon its living state when it is only told of a copy, in words; `null` when slots tell it
 * where every store is, and nothing else that it is given names the state. A program that asks for its path and opens
 * another one that stands in its own files is not seen here.
 */
export function wayToState(launch: LaunchContract, state: StateContract): string | null {
  const ways = (launch.companions ?? []).flatMap((companion) => {
    const way = companion.rehearsed ? wayOf(companionLaunch(launch, companion), state) : null;
    return way === null ? [] : [`for its process ${companion.name}, ${way}`];
  });
  return wayOf(launch, state) ?? ways[0] ?? null;
}

function wayOf(launch: LaunchContract, { root, stores }: StateContract): string | null {
  const { program, becomes, args, environment } = launch;
  // Ownership of a copy cannot follow it: only a sandbox shows it the copy in the state's place.
  if (hasOwnUser(launch)) return 'it has a user of its own';
  const words = [
    ...[program, becomes]
      .flatMap(ownWords)
      .map((value) => ({ name: 'an argument of its interpreter', parts: partsOf(value) })),
    ...args.map((value, index) => ({ name: `argument ${index + 1}`, parts: partsOf(value) })),
    ...Object.entries(environment).map(([name, value]) => ({ name, parts: partsOf(value) })),
  ];
  const naming = words.find(({ parts }) => parts.some((part) => 'literal' in part && namesPath(part.literal, root)));
  if (naming !== undefined) return `${naming.name} has the path ${root} written into it`;
  const slots = words.flatMap(({ parts }) => parts.flatMap((part) => ('slot' in part ? [part.slot] : [])));
  const untold = stores.find(({ id }) => !slots.includes('state-root') && !slots.includes(`state-path:${id}`));
  return untold === undefined ? null : `no slot tells it where the store "${untold.id}" is`;
}

const ownWords = (program: LaunchProgram | undefined): readonly LaunchValue[] =>
  program?.kind === 'interpreter' ? (program.args ?? []) : [];

const partsOf = (value: LaunchValue): readonly LaunchPart[] => ('parts' in value ? value.parts : [value]);

/** Whether a text holds a path or one below it, in a URL too: `sqlite:////srv/app/db`, `file:%2Fsrv%2Fapp`. */
export function namesPath(text: string, path: string): boolean {
  const plain = text.replaceAll(/%2f/gi, '/').replaceAll(/\/{2,}/g, '/');
  const goesOn = /[\w.-]/;
  for (let at = plain.indexOf(path); at !== -1; at = plain.indexOf(path, at + 1)) {
    const [before = '', after = ''] = [plain[at - 1], plain[at + path.length]];
    if (!goesOn.test(before) && !goesOn.test(after)) return true;
  }
  return false;
}
