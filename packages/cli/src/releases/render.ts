import type { BuildLife, LifeAnswer, LifeList } from '@idunn/client';
import { dateTimeOf, short } from '../render/format.ts';
import { printable } from '../render/print.ts';
import type { Style } from '../render/style.ts';
import { table } from '../render/table.ts';

function stateText({ state, replacing }: BuildLife, style: Style): string {
  if (state === 'admitted') return style.good(style.isBrief ? 'allowed' : state);
  return style.bad(replacing ? 'being replaced' : state);
}

const BRIEF_ROLES: Readonly<Record<string, string>> = { serves: 'live', retained: 'kept', candidate: 'new' };

const usesText = ({ uses }: BuildLife, { isBrief }: Style): string =>
  uses
    .map(
      ({ target, role, member }) =>
        `${target} (${(isBrief && BRIEF_ROLES[role]) || role}${member === undefined ? '' : ` on ${member}`})`,
    )
    .join(', ');

const unansweredLines = ({ unanswered = [] }: LifeList | LifeAnswer): string[] =>
  unanswered.map((reason) => printable(`! This leaves out a machine: ${reason}`));

export function renderLives(list: LifeList, style: Style): string[] {
  const { builds } = list;
  if (builds.length === 0)
    return ['There is no build yet; idunn up SERVICE makes the first.', ...unansweredLines(list)];
  const heads = ['BUILD', 'COMMIT', 'STATE', 'SINCE', 'BY', style.isBrief ? 'SERVICES' : 'TARGETS', 'REASON'].map(
    (head) => style.dim(head),
  );
  const rows = builds.map((status) => [
    short(status.build),
    short(status.source.commit),
    stateText(status, style),
    dateTimeOf(status.since),
    printable(status.actor),
    usesText(status, style) || 'none',
    printable(status.reason ?? ''),
  ]);
  return [...table([heads, ...rows]).map((line) => line.trimEnd()), ...unansweredLines(list)];
}

function trustRows({ target, trust }: BuildLife['uses'][number]): string[][] {
  if (trust === undefined) return [];
  const name = `trust of ${target}`;
  if (trust.kind !== 'trusted') {
    const { code, reason, remedy } = trust.why;
    return [[name, printable(`${trust.kind} (${code}): ${reason} ${remedy}`)]];
  }
  const facts = Object.entries(trust.facts).map(([fact, value]) => [`  ${fact}`, printable(value)]);
  return [[name, `passes the policy ${trust.policy}`], ...facts];
}

export function renderBuildStatus(status: LifeAnswer, style: Style): string[] {
  const { build, source, actor, reason, since, failure, sameSource } = status;
  const why = reason === null ? '' : `: ${reason}`;
  const rows = [
    ['build', style.isBrief ? short(build) : build],
    ['state', `${stateText(status, style)} since ${dateTimeOf(since)}, by ${printable(actor + why)}`],
    ['commit', source.commit],
    ['source', style.isBrief ? '' : `tree ${short(source.tree)}, recipe ${short(source.recipe)}`],
    ['package', status.package ?? ''],
    [style.isBrief ? 'services' : 'targets', usesText(status, style) || 'none'],
    ...status.uses.flatMap(trustRows),
    ['same source', sameSource.map((otherBuild) => short(otherBuild)).join(', ')],
    ['not replaced', printable(failure?.reason ?? '')],
    ['generation', style.isBrief ? '' : `${status.generation}, at state version ${status.stateVersion}`],
  ].flatMap(([name = '', value = '']) => (value === '' ? [] : [[style.dim(name), value]]));
  return [...table(rows), ...unseenLines(status), ...unansweredLines(status)];
}

export const unseenLines = ({ unseen }: BuildLife): string[] =>
  unseen.map(({ target, waitsOn }) => printable(`${target} waits on ${waitsOn.replace(/\.$/, '')}.`));

/** The result of a command, and what is left to do. */
export const renderChange = (status: LifeAnswer, isBrief: boolean = false): string[] => [
  ...changeLines(status, isBrief),
  ...unansweredLines(status),
];

function changeLines(status: LifeAnswer, isBrief: boolean): string[] {
  const { state, uses, replacing, unseen, sameSource, changed } = status;
  const build = `Build ${short(status.build)}`;
  if (replacing) return [`${build} is retired, and Idunn revokes it once no service serves it.`];
  const word = isBrief && state === 'admitted' ? 'allowed' : state;
  const head = `${build} ${changed === false ? 'was already' : 'is'} ${word}.`;
  if (state === 'admitted') return [`${head} Nothing was started; idunn up or idunn rollback --to deploys it.`];
  const serving = uses.filter(({ role }) => role === 'serves').map(({ target }) => target);
  if (state === 'retired') return [serving.length === 0 ? head : `${head} It goes on serving ${serving.join(', ')}.`];
  const others = sameSource.map((otherBuild) => `Build ${short(otherBuild)} has the same source, and is not revoked.`);
  return [unseen.length === 0 ? `${head} It has no route, lease or process left.` : head, ...others];
}
