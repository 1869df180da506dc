import { entryOf, linesOf } from '../declared/entry.ts';
import { declaredOf } from '../declared/index.ts';
import { isUnknown } from '../declared/shell-words.ts';
import type { Facts } from '../facts.ts';
import type { StartCandidate } from '../stacks/stack.ts';
import { withoutBuilds } from './build-commands.ts';
import { startedByLine } from './follow.ts';
import { webEntry } from './procfile.ts';
import { onOwnPort } from './production-start.ts';
import { wholeShellLine } from './shell-line.ts';
import type { Started } from './started.ts';
import { delegated } from './unwrap.ts';

/** The workspace package to which the start command at the repository's top delegates, if any. */
export const delegationOf = (top: Facts) => delegated(top, declaredOf(top).start?.value ?? 'npm start');

/** The start command that the deployment files declare, if it also works outside their platform. */
export function declaredStarts(facts: Facts): readonly StartCandidate[] {
  const target = facts.outer && delegationOf(facts.outer.facts);
  const member = target && target.folder === facts.outer?.folder && startedByLine(facts, target.line, 'package.json');
  if (target && member) return [{ started: member, because: `the start at the top leads to ${target.line} there` }];

  const { start } = declaredOf(facts);
  if (start === null) return [];
  const { value: line, where } = start;
  const started = startedByLine(facts, where === 'Procfile' ? inlineScript(facts, line) : line, where);
  if (started === null && webEntry(facts)?.name !== 'web') return [];
  const because = `Procfile says "${webEntry(facts)?.name}: ${line}"`;
  if (where === 'Procfile') return [{ started: started ?? runByShell(line), because }];

  // A line with unknown variables or with scripts is assumed to prepare a container, so it is not used.
  if (isUnknown(line) || entryOf(facts, line).scripts.length > 0) return [];
  // Leave `npm start` and the like to the stack and the framework, which know more. Java is left to them too, because a
  // jar is renamed when it is copied into an image.
  if (!started?.language || started.language === 'java' || /^\w+(?: run)? start$/.test(line)) return [];
  // The line is not used if it needs something that only the image has, such as nginx or an absolute path.
  const isInstalled = started.brought === null || /\b(?:np[mx]|pnpm|yarn|bun) /.test(line);
  return isInstalled && !/[ =]\/(?!dev\/|tmp\b)/.test(line) ? [{ started, because: `${where} starts ${line}` }] : [];
}

/** Tells the operator that the declared start is not used. `null` if no start is declared, or `started` matches it. */
export function passedOver(facts: Facts, started: Started): string | null {
  const { start } = declaredOf(facts);
  if (start === null) return null;
  const { value: line, where } = start;
  // A compiled program is renamed when it is copied into an image, so a different name means nothing.
  const isCompiled = started.language === 'java' || started.service.interpreter === null;
  if (isCompiled && /^(?:java .*-jar )?\S+(?<!\.sh)$/.test(line)) return null;
  const declared = startedByLine(facts, line, where);
  const program = ({ service }: Started) => (service.becomes ?? service).path;
  const isSame =
    declared !== null &&
    program(declared) === program(started) &&
    onOwnPort(declared).args.every((word) => started.args.includes(word));
  return isSame ? null : `${where} declares another start, which is not followed: ${line}`;
}

/** Inlines a script that only migrates and then starts the server, so that the server can be given its address. */
function inlineScript(facts: Facts, line: string): string {
  const entry = entryOf(facts, line);
  const lines = entry.scripts.flatMap(linesOf).filter((one) => !/^set -\w+$/.test(one));
  const isPlain = lines.length === 2 && lines[0] === entry.setup[0] && !lines[1]?.startsWith('exec ');
  return isPlain ? lines.join(' && ') : line;
}

function runByShell(command: string): Started {
  const { line, builds } = withoutBuilds(command);
  const what = 'the web line of the Procfile leads to no program that init knows, so a shell runs it as it is';
  const remedy = 'Check that a step of the recipe or the machine provides every program that it starts.';
  return { ...wholeShellLine(line, 'Procfile'), builds, doubts: [{ what, remedy }] };
}
