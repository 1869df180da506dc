import { type Facts, textOf } from '../facts.ts';
import type { Doubt } from '../model.ts';
import { VARIABLE } from './shell-line.ts';
import { type CommandLine, plainWords } from './split-command.ts';
import { isShellName, type Started } from './started.ts';

/** These patterns match where a script names its own directory, and where it forwards its arguments. */
const OWN_DIRECTORY = /\$\(dirname (?:-- )?(?:"\$0"|\$0|"\$\{BASH_SOURCE(?:\[0\])?\}")\)\//g;
const OWN_ARGS = /\s+(?:"\$@"|\$@|\$\*)/g;
/**
 * Stands in for any shell variable. The script expands those itself, so a value matters only if it names the program.
 */
const UNKNOWN = '%variable%';

/** Records which program a shell script becomes through `exec`, or that the shell keeps running next to it. */
export function startScript(facts: Facts, script: Started, follow: (line: CommandLine) => Started | null): Started {
  const { service } = script;
  if (service.path === null || !isShellName(service.interpreter)) return script;
  const lines = (textOf(facts, service.path) ?? '').replaceAll(/\\\n/g, ' ').split('\n');
  const last = lines.findLast((line) => /^\s*[^#\s]/.test(line))?.trim() ?? '';
  const line = plainWords(last.replaceAll(OWN_DIRECTORY, '').replaceAll(OWN_ARGS, '').replaceAll(VARIABLE, UNKNOWN));
  const followed = line === null ? null : follow(line);
  const named = [followed?.service.path, followed?.service.interpreter, followed?.service.module];
  const inner = named.some((word) => word?.includes(UNKNOWN)) ? null : followed;

  const endsInExec = /^exec\s/.test(last);
  const language = inner?.language ?? null;
  if (!endsInExec) {
    const several = `${service.path} stays beside what it starts`;
    return { ...script, language, several, doubts: [staysBeside(service.path)] };
  }
  if (inner === null) return { ...script, doubts: [unclear(service.path, last)] };
  const { path, interpreter, module, becomes } = inner.service;
  return {
    ...script,
    service: { ...service, becomes: becomes ?? { path, interpreter, ...(module === undefined ? {} : { module }) } },
    language,
    several: inner.several,
    brought: inner.brought,
    doubts: inner.doubts,
  };
}

const staysBeside = (path: string): Doubt => ({
  what: `${path} does not end in exec, so a shell stays beside the program for as long as it runs`,
  remedy: 'Begin its last line with exec, commit it, and run idunn init again: then the program itself is proven.',
});

const unclear = (path: string, last: string): Doubt => ({
  what: `the last line of ${path} does not show which program it executes: ${last}`,
  remedy: 'Name the packaged file and its interpreter in [service.becomes] of the recipe: docs/reference/recipe.md.',
});
