import type { Upgrade } from '@idunn/client';
import type { KeptVersion, MoveCheck, ServiceChange } from '@idunn/install/upgrade';
import { nameOf, type VersionMove } from '@idunn/install/upgrade';
import { printable } from '../render/print.ts';
import { type Style, signsOf } from '../render/style.ts';

/** Announces the old and new versions, before anything is done. */
export function renderMove(fleet: string, { id, back, from, fallback, to }: VersionMove, style: Style): string[] {
  const verb = back ? 'Going back' : 'Upgrading';
  return [
    `${verb}: ${style.bold(fleet)} from ${from === null ? 'no version' : nameOf(from)} to ${nameOf(to)}`,
    ...(id === undefined ? [] : ['  this finishes a command that was interrupted']),
    ...(from !== null && fallback === null
      ? [`  ${style.note('note')} the files of the former version have been replaced, so there is no way back to it`]
      : []),
  ];
}

const LOSSES_SHOWN = 20;

export function renderChecked({ check, lost }: MoveCheck, { storeFormat }: KeptVersion): string[] {
  const runsLine =
    check === null
      ? '  it runs, and is too old to check the fleet beforehand'
      : '  it runs, and reads the fleet’s files';
  if (lost !== null) return [runsLine, ...renderLoss(lost)];
  if (check === null) return [runsLine];
  const format = check.storeFormat ?? storeFormat;
  const migration = `  the records go from format ${format} to ${storeFormat}, after a verified copy`;
  return [`${runsLine} and records`, ...(format < storeFormat ? [migration] : [])];
}

const HEADINGS: Readonly<Record<ServiceChange['kind'], string>> = {
  refused: 'These services keep running, but the new version deploys them only once you correct this:',
  question: 'These services keep running, and their next new version waits until you consent to this:',
  warning: 'Since 0.2.0 this is accepted, with a warning:',
  behaviour: 'This will behave differently:',
  unchecked: 'This could not be checked:',
};

/** Services with the same change share a line, so that a large fleet stays readable. */
export const renderChanges = (changes: readonly ServiceChange[]): string[] =>
  Object.entries(HEADINGS).flatMap(([kind, heading]) => {
    const byText = Map.groupBy(
      changes.filter((change) => change.kind === kind),
      ({ text }) => text,
    );
    const lines = [...byText].map(
      ([text, group]) => `    ${group.map(({ service }) => service ?? 'the fleet').join(', ')}: ${printable(text)}`,
    );
    return lines.length === 0 ? [] : [`  ${heading}`, ...lines];
  });

/** Lists what going back would forget. Each item of `lost` is the subject and kind of a history entry. */
function renderLoss(lost: readonly string[]): string[] {
  const head = '  it cannot read what the newer version has recorded, so the records from before the upgrade come back';
  if (lost.length === 0) return [head, '  nothing but the upgrade has been recorded since'];
  return [
    head,
    '  Idunn forgets what it has recorded since:',
    ...lost.slice(0, LOSSES_SHOWN).map((line) => `    ${printable(line.replace(/^_fleet /, 'the fleet: '))}`),
    ...(lost.length > LOSSES_SHOWN ? [`    and ${lost.length - LOSSES_SHOWN} more`] : []),
    '  The services’ own data stays. A service that was deployed or restarted since keeps serving and keeps its lease,',
    '  under an incident, until idunn takeover. Secrets that were set since must be set again.',
  ];
}

export function renderUpgrade(answer: Upgrade, hasWayBack: boolean, style: Style): string[] {
  const { fleet, outcome, back, from, to, outdated, recordsAside } = answer;
  const [yes, no] = [style.good(signsOf(style).yes), style.bad(signsOf(style).no)];
  const waiting =
    outdated.length === 0
      ? []
      : [`Not yet replaced: ${outdated.join(', ')}. The daemon keeps trying; idunn status shows why.`];
  const forgotten =
    recordsAside === null
      ? []
      : [`Its records are those from before the upgrade. What was recorded since is only in ${recordsAside}.`];
  switch (outcome) {
    case 'checked':
      return [`${yes} ${nameOf(to)} can run ${fleet}. Nothing has changed.`];
    case 'unchanged':
      return [`${yes} ${fleet} runs ${nameOf(to)} already.`, ...waiting];
    case 'done': {
      const wayBackHint = !back && hasWayBack && from?.build !== to.build ? ' idunn upgrade --back returns.' : '';
      return [`${yes} ${fleet} runs ${nameOf(to)}. No service was touched.${wayBackHint}`, ...waiting];
    }
    case 'rolled-back':
      return [`${no} ${nameOf(to)} did not come up. ${fleet} runs ${nameOf(from ?? to)} again.`, ...forgotten];
    case 'failed':
      return [
        `${no} ${nameOf(to)} did not come up, and no former version has come back.`,
        'The services go on, but nothing restarts them until a daemon runs. Remove the cause and run idunn upgrade again.',
        ...forgotten,
      ];
  }
}
