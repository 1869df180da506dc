import type { FleetStatus, TargetStatus } from '@idunn/client';

export type OpenIncident = FleetStatus['incidents'][number];

export const keyOf = ({ subject, code, detail }: OpenIncident): string => `${subject} ${code} ${detail}`;

/**
 * Merges live and recorded incidents. The live status has those too recent to be recorded. The record has subjects that
 * are not targets here, such as a silent machine. Fleet-wide incidents come first, then the oldest, which is the
 * likeliest cause of the others.
 */
export function openOnes(live: readonly OpenIncident[], recorded: readonly OpenIncident[]): readonly OpenIncident[] {
  const liveKeys = new Set(live.map(({ subject, code }) => `${subject} ${code}`));
  const all = [...live, ...recorded.filter(({ subject, code }) => !liveKeys.has(`${subject} ${code}`))];
  const sortKey = ({ subject, since }: OpenIncident): string => `${subject === '_fleet' ? 0 : 1} ${since}`;
  return [...new Map(all.map((incident) => [keyOf(incident), incident])).values()].sort((a, b) =>
    sortKey(a).localeCompare(sortKey(b)),
  );
}

/**
 * The remedy to show for an incident. For a hold, the catalogue's remedy sends the user to `idunn status` to find the
 * command that clears it. The page already knows that command, so it shows the command instead.
 */
export const remedyOf = ({ code, remedy }: OpenIncident, hold: TargetStatus['hold'] | undefined): string =>
  code === 'continuity-held' && hold ? hold.clearedBy : remedy;

const TARGET_COMMANDS = /^(?:logs|restart|rollback|up|down|remove|backup|inspect|history)$/;
const ID_COMMANDS = /^(?:expire|cancel|certificate renew)$/;
const FLEET_COMMANDS = /^(?:doctor|status|certificate list)$/;
/** The command, the word after it, and its options with their placeholders. */
const NAMED =
  /\bidunn ((?:certificate )?[a-z]+)(?: (\w(?:[\w:.-]*\w)?))?((?: --[a-z-]+(?: [A-Z]{3,}| [0-9a-f]{12,})?)*)/g;
/** Matches commands joined by `&&` at the end of a remedy. They work only together, so none is offered on its own. */
const CHAIN = /: idunn [^&]* && .*/;

/** The commands that a remedy names, with the subject filled in. A command that would lack an argument is omitted. */
export function commandsIn(remedy: string, subject: string, isTarget: (word: string) => boolean): readonly string[] {
  const lines = [...remedy.replace(CHAIN, '').matchAll(NAMED)].flatMap(([, verb = '', next = '', options = '']) => {
    if (FLEET_COMMANDS.test(verb)) return `idunn ${verb}`;
    if (ID_COMMANDS.test(verb)) return /^tx-|^batch:|\./.test(next) ? `idunn ${verb} ${next}` : [];
    // In "idunn up publishes the route" the next word is not a target.
    const target = isTarget(next) ? next : subject;
    return TARGET_COMMANDS.test(verb) && isTarget(target) ? `idunn ${verb} ${target}${options}` : [];
  });
  return [...new Set(lines)];
}
