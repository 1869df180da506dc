import type { DriverOffer, SetupAction, SetupPlan } from '@idunn/install/setup';
import { commandLine } from '@idunn/install/setup';
import { shellLine } from '@idunn/install/shell';
import { systemctl, type Unit } from '@idunn/install/system';
import { printable } from '../render/print.ts';
import type { Style } from '../render/style.ts';
import { table } from '../render/table.ts';

/** The plan with proxy passwords removed, for display. */
export const withoutPasswords = ({ changes, kept }: SetupPlan): SetupPlan => ({
  kept,
  changes: changes.map(({ what, actions }) => ({
    what,
    actions: actions.map((action) =>
      action.kind === 'write' && action.mode === '0600'
        ? { ...action, text: action.text.replaceAll(/(_proxy="(?:\w+:\/\/)?).*@/gi, '$1…@') }
        : action,
    ),
  })),
});

/** `texts`: include the text of each file. */
export function renderChanges({ changes }: SetupPlan, unit: Unit, texts: boolean, style: Style): string[] {
  return changes.flatMap(({ what, actions }, index) => [
    `${String(index + 1).padStart(2)}. ${printable(what)}`,
    ...actions.flatMap((action) => linesOf(action, unit, texts)).map((line) => style.dim(`      ${printable(line)}`)),
  ]);
}

export const renderKept = ({ kept }: SetupPlan): string[] =>
  kept.length === 0 ? [] : ['It leaves:', ...kept.map(({ what, because }) => printable(`  ${what}: ${because}`))];

export function renderOffers(offers: readonly DriverOffer[]): string[] {
  if (offers.length === 0) return [];
  const rows = table(offers.map(({ program, binding, page }) => [`  ${program}`, binding, page]));
  return ['A binding can also use what this machine has; idunn doctor then tries it:', ...rows];
}

function linesOf(action: SetupAction, unit: Unit, texts: boolean): string[] {
  switch (action.kind) {
    case 'directory':
      return [`${action.path}/, mode 0755`];
    case 'write': {
      const lines = texts ? action.text.trimEnd().split('\n') : [];
      return [`${action.path}, mode ${action.mode}`, ...lines.map((line) => `| ${line}`.trimEnd())];
    }
    case 'delete':
      return [shellLine(['rm', action.path])];
    case 'run':
      return [commandLine(action)];
    case 'end-daemon':
      return [`kill ${action.pid}`];
    case 'end-fleet':
      return ['idunn fleet down'];
    case 'unit':
      return [systemctl(unit, action.verb, unit.name).join(' ')];
    case 'keep-version':
    case 'await-manager':
      return [];
  }
}
