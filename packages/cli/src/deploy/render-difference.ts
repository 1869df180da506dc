import type { AnyPlanAnswer, PlanAnswer } from '@idunn/client';
import { short } from '../render/format.ts';
import { printable } from '../render/print.ts';
import { type Style, signsOf } from '../render/style.ts';
import { table } from '../render/table.ts';

type Change = NonNullable<PlanAnswer['difference']>['changes'][number];

/** How a plan differs from the admitted release. A secret shows only its name (F30). */
export function renderDifference({ difference }: Pick<AnyPlanAnswer, 'difference'>, style: Style): string[] {
  if (difference === undefined) return [];
  const { commit, changes, changedSecrets, down } = difference;
  const rows = [
    ...changes.map((change) => [`  ${printable(change.setting)}`, changeOf(change, style)]),
    ...changedSecrets.map((name) => [`  secret.${name}`, 'has a new value']),
  ];
  const running = `${down ? 'the release that served last' : 'the live release'} (commit ${short(commit)})`;
  return rows.length === 0
    ? ['', `no difference from ${running}`]
    : ['', `${style.bold('difference')} from ${running}`, ...table(rows)];
}

function changeOf({ setting, before, after }: Change, style: Style): string {
  const shown = (value: string): string => {
    // Show a variable's value in full and quoted, because the change may be a trailing space or digit.
    if (setting.startsWith('environment.')) return printable(JSON.stringify(value));
    return printable(/^(?:sha256:)?[0-9a-f]{40,64}$/.test(value) ? short(value) : value);
  };
  if (before === null) return `added: ${shown(after ?? '')}`;
  return after === null ? `removed: ${shown(before)}` : `${shown(before)} ${signsOf(style).arrow} ${shown(after)}`;
}
