// Makes a deployment that nobody watches wait for a look, if the binding asks for that, and tells people of it.

import { type Command, type EngineEvent, isUnattended, TAGS_ACTOR, type TargetRecord } from '@idunn/authority';
import { acceptFlags } from '@idunn/kernel';
import type { DaemonContext } from '../../core/context.ts';
import { readRecord } from '../../core/records.ts';
import { commitText, type SubjectOf, titleOf } from '../../monitoring/notify/message.ts';
import { tabPlace } from '../../monitoring/notify/page-link.ts';
import type { Notify } from '../../monitoring/notify/wiring.ts';

type WithFleet = Pick<DaemonContext, 'fleet'>;

const wantsLook = ({ fleet }: WithFleet, target: string): boolean =>
  fleet.last.fleet.bindings.get(target)?.binding.rehearsal.look === true;

export const withBoundLook = (context: WithFleet, command: Command): Command =>
  command.kind === 'up' && wantsLook(context, command.target) ? { ...command, look: true } : command;

/**
 * Whether an update of followed tags may begin. It would take the place of a commit that waits for a look or for
 * consent, which polling never offers again.
 */
export const mayReplaceWaiting = (context: WithFleet, { target, waiting }: TargetRecord): boolean =>
  waiting === undefined || waiting.actor === TAGS_ACTOR || !(waiting.needs || wantsLook(context, target));

export async function announceWaiting(
  { store, fleet }: DaemonContext,
  { tellPeople, subjectOf }: Pick<Notify, 'tellPeople'> & { readonly subjectOf: SubjectOf },
  event: EngineEvent,
): Promise<void> {
  if (event.event !== 'outcome' || event.outcome !== 'done') return;
  const { target } = event;
  const waiting = (await readRecord(store, 'target', target))?.waiting;
  if (waiting?.transaction !== event.transaction || !isUnattended(waiting)) return;
  const { reason = 'a new version', stoppedBy, needs, subject } = waiting;
  const finding =
    stoppedBy === undefined ? '' : `\n${needs ? '' : 'The rehearsal would have stopped it: '}${stoppedBy}`;
  const advice = needs
    ? `If you mean that, run idunn up ${target} --go-live ${acceptFlags(needs)}. If not, run it with --discard.`
    : `Try it on a copy of the data with idunn up ${target} --look. Then take it live, or discard it.`;
  tellPeople({
    title: titleOf(fleet.last.fleet.id, target, `A new version waits for your ${needs ? 'consent' : 'look'}`),
    detail: `Idunn has prepared ${reason}. Visitors stay on the live version.${finding}`,
    place: tabPlace(target, 'overview'),
    footer: [`Commit: ${commitText(subject.revision, subjectOf(target, subject.revision))}`, `What to do: ${advice}`],
    isUrgent: false,
  });
}
