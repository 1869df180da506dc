import type { VariableChanges, VariableList, VariableSetting } from '@idunn/client';
import { shellLine } from '@idunn/install/shell';
import type { Style } from '../render/style.ts';
import { table } from '../render/table.ts';

/** Shows a value on one line. It is quoted if it is empty, has leading or trailing spaces, or has a line break. */
export function settingText(setting: VariableSetting | null): string {
  if (setting === null) return '(not set)';
  const { kind, value } = setting;
  if (kind === 'secret') return `(secret ${value})`;
  return /^[^\s"(\p{Cc}](?:\P{Cc}*[^\s\p{Cc}])?$/u.test(value) ? value : JSON.stringify(value);
}

const PLACEHOLDER = /\{(?:state|endpoint|dependency)-[\w:./-]+\}/;
const SERVER_SLOT = /\{state-(?:url|host):/;
const NOTES = { deployed: '', pending: 'not deployed yet', 'not-asked': 'not given: the recipe does not ask for it' };

export function renderVariables({ target, variables }: VariableList, style: Style): string[] {
  if (variables.length === 0) return [`No variables. idunn env set ${target} NAME=VALUE sets one.`];
  return table(
    variables.map(({ name, setting, state, shared }) => {
      const source = shared ? `from the shared ${shared}` : setting?.kind === 'slots' ? 'filled in by Idunn' : '';
      const note = NOTES[state] || source;
      return [name, note === '' ? settingText(setting) : `${settingText(setting)}  ${style.dim(`# ${note}`)}`];
    }),
  );
}

const localOnlyWarning = (machine: string | undefined): string[] =>
  machine === undefined
    ? []
    : [`Until it is deployed, only ${machine} has this change: a move or failover leaves it behind.`];

export function renderVariableChanges(
  { target, file, changes, ref, editedOn, notes = [], noEffect }: VariableChanges,
  deploys: boolean,
  from?: string,
): string[] {
  const lines = changes.flatMap(({ name, change, before, after }) => {
    const line = `${name} of ${target}: ${before === null && after === null ? 'was not set' : change}`;
    if (after?.kind === 'secret') return `${line}, stored as a secret`;
    if (after?.kind === 'text' && PLACEHOLDER.test(after.value)) {
      return [line, `It is plain text. For a placeholder, write ${name} = ${JSON.stringify(after.value)} in ${file}.`];
    }
    if (before?.kind !== 'secret') return line;
    return [line, `Its value is still stored. idunn secret remove ${target} ${before.value} deletes it.`];
  });

  if (changes.some(({ before, after }) => before?.kind === 'slots' && SERVER_SLOT.test(before.value) && after)) {
    lines.push('Idunn does not manage that database: it runs no release command there, and takes no backup of it.');
  }
  // The refusal of an overridden variable has the last note as its remedy.
  lines.push(...(deploys && noEffect === 'overridden' ? notes.slice(0, -1) : notes));

  if (ref === null) {
    return [
      ...lines,
      `${target} is not running. idunn up ${target} starts it with these settings.`,
      ...localOnlyWarning(editedOn),
    ];
  }
  if (deploys) return lines;
  const saved =
    from === undefined
      ? `Saved, and not deployed. idunn restart ${target} applies it.`
      : `Saved as in release ${from}. Later restarts and deployments use that.`;
  return [...lines, saved, ...localOnlyWarning(editedOn)];
}

/** After a failed deployment: the current settings, and how to undo the change. */
export function renderNotDeployed({ target, file, changes, editedOn }: VariableChanges, isShared = false): string[] {
  const force = isShared ? ['--force'] : [];
  const changed = changes.filter(({ change }) => change !== 'unchanged');
  const undo = changed.map(({ name, before, hasPrevious }) => {
    if (before === null) return shellLine(['idunn', 'env', 'unset', target, name]);
    if (before.kind === 'text') return shellLine(['idunn', 'env', 'set', target, `${name}=${before.value}`, ...force]);
    if (before.kind === 'secret')
      return shellLine(['idunn', 'env', 'set', target, name, hasPrevious ? '--previous' : '--secret', ...force]);
    return `in ${file}, write ${name} = ${JSON.stringify(before.value)}`;
  });
  const hasSecret = changed.some(({ before, after }) => before?.kind === 'secret' && after?.kind === 'secret');
  return [
    `The change is saved, but not deployed. The next up or restart of ${target} tries it again:`,
    ...table(changes.map(({ name, after }) => [`  ${name}`, settingText(after)])),
    ...(hasSecret ? ['The live version keeps the previous value of a secret, also after a crash or a reboot.'] : []),
    ...localOnlyWarning(editedOn),
    ...(undo.length === 0 ? [] : ['To undo it:', ...undo.map((line) => `  ${line}`)]),
  ];
}
