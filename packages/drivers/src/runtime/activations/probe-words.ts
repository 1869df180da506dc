import type { MintRequest } from '@idunn/authority';
import { type Outcome, ok } from '@idunn/kernel';
import type { Probe } from '@idunn/release';
import { type RunsAs, userWords } from '../../system/user/words.ts';
import { fillWord, type LaunchInput, launchWords } from './launch-words.ts';

/** A probe for one activation: a command in the program's own environment and directory, every slot filled. */
export type ProbeWords =
  | Exclude<Probe, { kind: 'command' }>
  | {
      readonly kind: 'command';
      readonly argv: readonly string[];
      readonly environment: Readonly<Record<string, string>>;
      readonly cwd: string;
    };

/**
 * The probe that the attendant runs; `null` for a program that uses the SDK. A probe command gets no `IDUNN_`
 * variables, because they mark a process as part of the program.
 */
export function probeWords(
  health: MintRequest['health'],
  context: LaunchInput & { readonly runs: RunsAs | null },
): Outcome<ProbeWords | null> {
  if (health.kind === 'idunn') return ok(null);
  const { probe } = health;
  if (probe.kind !== 'command') return ok(probe);
  const words = launchWords(context);
  if (!words.ok) return words;
  const argv: string[] = [...userWords(context.runs)];
  for (const value of probe.argv) {
    const word = fillWord(value, context);
    if (!word.ok) return word;
    argv.push(word.value);
  }
  const own = Object.entries(words.value.environment).filter(([name]) => !name.startsWith('IDUNN_'));
  const environment = Object.fromEntries(own);
  return ok({ kind: 'command', argv, environment, cwd: words.value.cwd });
}
