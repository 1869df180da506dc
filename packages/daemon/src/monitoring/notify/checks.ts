import type { DoctorCheck, NotifyChannels } from '@idunn/client';

const ADD = 'Run idunn notify add URL, with a Slack, Discord, Mattermost, Telegram, ntfy or smtp URL.';
const HEARTBEAT = 'Make a check at a service such as healthchecks.io, and run idunn notify add URL --kind heartbeat.';

/** The lines of `doctor` on who would hear of trouble. */
export function notifyChecks({ channels }: NotifyChannels): DoctorCheck[] {
  const about = (check: string, own: typeof channels, lack: string, remedy: string): DoctorCheck[] => {
    if (own.length === 0) return [{ check, verdict: 'note', detail: lack, remedy }];
    return own.map(({ name, last, waiting }) => {
      if (last === null || last.outcome === 'delivered') {
        const detail = last === null ? 'is set up; nothing was sent since the daemon started' : 'took the last message';
        return { check, verdict: 'good', detail: `${name} ${detail}`, remedy: null };
      }
      if (last.outcome === 'rejected') {
        const remedy = `Run idunn notify add URL --name ${name} with a new URL, or idunn notify remove ${name}.`;
        return { check, verdict: 'bad', detail: `${name} rejected the last message: ${last.answer}`, remedy };
      }
      const detail = `${name} fails, and ${waiting} messages wait: ${last.answer}`;
      return { check, verdict: 'note', detail, remedy: `Idunn retries. To try now, run idunn notify test ${name}.` };
    });
  };
  const { beats = [], people = [] } = Object.groupBy(channels, ({ kind }) =>
    kind === 'heartbeat' ? 'beats' : 'people',
  );
  return [
    ...about('notifications', people, 'nobody is told when something breaks', ADD),
    ...about('heartbeat', beats, 'nobody is told if this whole server dies', HEARTBEAT),
  ];
}
